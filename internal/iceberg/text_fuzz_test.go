package iceberg

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// FuzzNamesInQuery checks that a quoted name is found whatever its characters, and that comments and strings add no names.
func FuzzNamesInQuery(f *testing.F) {
	f.Add("sales", "Orders", "hr.pay")
	f.Add(`a"b`, "orders$files", `it's "`)
	f.Add("--", "/*", "*/\n")
	f.Fuzz(func(t *testing.T, namespace, table, noise string) {
		quote := func(mark, text string) string { return mark + strings.ReplaceAll(text, mark, mark+mark) + mark }
		query := quote("'", noise) + " /* " + strings.ReplaceAll(noise, "*/", "* /") + " */ " +
			"lake." + quote(`"`, namespace) + " . " + quote(`"`, table) + " -- " + strings.ReplaceAll(noise, "\n", " ")
		view := View{versions: []viewVersion{{sql: []sqlRepresentation{{sql: query}}, defaults: []string{"lake"}}}}
		base, _, _ := strings.Cut(table, "$")
		want := []string{types.FoldName(namespace + "." + base)}
		if got := view.NamesInQuery(); !slices.Equal(got, want) {
			t.Fatalf("%q: got %q, want %q", query, got, want)
		}
	})
}

// tableWithDate is a format string for the metadata of a table with one date column. Its argument is the JSON of the properties.
const tableWithDate = `{"format-version":1,"location":"s3://b/t","last-updated-ms":1,"last-column-id":1,"partition-spec":[],
"schema":{"type":"struct","fields":[{"id":1,"name":"day","required":false,"type":"date"}]},"properties":%s}`

// FuzzRetention compares the parser of the retention period with a regular expression.
func FuzzRetention(f *testing.F) {
	for _, text := range []string{"400d", "OFF", "0d", "-1d", "1.5d", "12h", "36501d", "010d", ""} {
		f.Add(text)
	}
	period := regexp.MustCompile(`^\+?0*([1-9]\d{0,4})d$`)
	f.Fuzz(func(t *testing.T, text string) {
		properties, _ := json.Marshal(map[string]string{PropRetainRows: text, PropRetainBy: "day"})
		table, err := ParseTable(fmt.Appendf(nil, tableWithDate, properties))
		if err != nil {
			t.Fatal(err)
		}
		var days int64
		if match := period.FindStringSubmatch(text); match != nil {
			days, _ = strconv.ParseInt(match[1], 10, 64)
		}
		inRange := days > 0 && days <= maxRetainedDays
		rule, err := table.Retention()
		if inRange || strings.EqualFold(text, "off") {
			if err != nil || rule.Days != days {
				t.Fatalf("got %d days, %v, want %d", rule.Days, err, days)
			}
		} else if !errors.Is(err, formaterr.ErrInvalid) || !strings.Contains(err.Error(), PropRetainRows) {
			t.Fatalf("got %v, want an error that names the property", err)
		}
	})
}

// FuzzOutline checks that an outline has no manifest lists or statistics, and that taking the outline a second time changes nothing.
func FuzzOutline(f *testing.F) {
	f.Add(`{"snapshots":[{"snapshot-id":9007199254740993,"manifest-list":"s3://b/m","summary":{"total-records":"1"}}],"statistics":[]}`)
	f.Add(`{"schemas":[{"fields":[{"initial-default":1}]}],"properties":{"numRows":"1","path":"s3://b"}}`)
	f.Add(`null`)
	f.Fuzz(func(t *testing.T, document string) {
		outline, err := Outline{}.Table([][]byte{[]byte(document)})
		if err != nil {
			return
		}
		again, err := Outline{}.Table([][]byte{outline})
		if err != nil || !bytes.Equal(again, outline) {
			t.Fatalf("%s becomes %s, %v", outline, again, err)
		}
		var kept struct {
			Statistics any
			Properties map[string]any
			Snapshots  []map[string]any
		}
		_ = json.Unmarshal(outline, &kept) // Members of other types stay empty.
		hasFiles := slices.ContainsFunc(kept.Snapshots, func(s map[string]any) bool { return s["manifest-list"] != nil })
		if hasFiles || kept.Statistics != nil || kept.Properties["numRows"] != nil {
			t.Fatalf("the outline reveals too much: %s", outline)
		}
	})
}
