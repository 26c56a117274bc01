package api_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// The timestamps in the snapshot log must increase, even if a new snapshot has an older timestamp than the previous snapshot. A snapshot
// can be older if the writer's clock is behind, or if the writer began to replace the table before the last commit.
func TestSnapshotLogEndsWithTheCurrentSnapshotInTimeToo(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	first := time.Now().Add(-time.Hour).UnixMilli()
	for _, ms := range []int64{first, first - 30_000, first + 1, first + 500} {
		_, updates := l.load("n.t").Append("main", client.NewSnapshotID())
		updates[0]["snapshot"].(client.Object)["timestamp-ms"] = ms
		l.do(200, "POST", tableAt("n.t"), commitOf(updates...))
	}
	var times []int64
	for _, entry := range apitest.Decode[struct {
		Metadata struct {
			Log []struct {
				Ms int64 `json:"timestamp-ms"`
			} `json:"snapshot-log"`
		}
	}](t, l.do(200, "GET", tableAt("n.t"), nil)).Metadata.Log {
		times = append(times, entry.Ms-first)
	}
	if fmt.Sprint(times) != "[0 1 2 500]" {
		t.Error(times)
	}
}
