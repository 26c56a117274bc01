package rowcount_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/rowcount"
)

// FuzzSummary checks that an estimate lies between zero and the number of records, and is not exact if rows may be deleted.
func FuzzSummary(f *testing.F) {
	f.Add("10", "3", "0", "1")
	f.Add("10", "99999999999999999999", "x", "")
	f.Add("-1", "-5", "", "")
	f.Fuzz(func(t *testing.T, records, positions, equalities, added string) {
		got := rowcount.Of(map[string]string{
			"total-records": records, "total-position-deletes": positions, "total-equality-deletes": equalities, "added-position-deletes": added,
		})
		total, err := strconv.ParseInt(records, 10, 64)
		if err != nil || total < 0 {
			if got != nil {
				t.Fatalf("got %+v for an invalid count", got)
			}
			return
		}
		hasDeletes := total > 0 && strings.Trim(positions+equalities+added, "0") != ""
		wronglyExact := got.Exact && (hasDeletes || got.Count != total)
		if got.Count < 0 || got.Count > total || wronglyExact {
			t.Fatalf("got %+v for %d records", got, total)
		}
	})
}
