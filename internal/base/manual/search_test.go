package manual_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/floeberg/floeberg/internal/base/manual"
)

func TestSearch(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("before ", 30) + "Zürich" + strings.Repeat(" after", 30)
	m := manual.New(fstest.MapFS{
		"README.md": {Data: []byte("# floeberg\n\nA **purge** has a [delay](docs/hidden.md).\n\n## Often\n\nPurge, purge.\n\n- The purge\n  delay.\n")},
		"docs/drop.md": {Data: []byte("# Drop\n\n" + long + "\n\n## Held purges\n\nWait.\n\n### Flags\n\n```sh\nfirst\nrun --now\n```\n\n" +
			"| flag | meaning |\n| --- | --- |\n| `--yes` | agree |\n")},
	})
	for query, want := range map[string][]string{
		"PURGE":         {"drop#held-purges Wait.", "README#often Purge, purge.", "README#floeberg A purge has a delay."},
		" purge  delay": {"README#often The purge delay.", "README#floeberg A purge has a delay."},
		"--now":         {"drop#flags run --now"},
		"agree --yes":   {"drop#flags --yes | agree"},
		"ZÜRICH":        {"drop#drop … before before before before Zürich" + strings.Repeat(" after", 11) + " …"},
		"wait agree":    nil,
		"hidden":        nil,
		" ":             nil,
	} {
		hits, total := m.Search(query, 10)
		var got []string
		for _, hit := range hits {
			got = append(got, hit.Reference()+" "+hit.Excerpt)
		}
		if !slices.Equal(got, want) || total != len(want) {
			t.Errorf("%q: got %d hits %q, want %q", query, total, got, want)
		}
	}
	if hits, total := m.Search("purge", 1); len(hits) != 1 || total != 3 {
		t.Errorf("with a limit of 1: %d of %d hits", len(hits), total)
	}
}

func TestMenuIsTheLastTableOfTheReadme(t *testing.T) {
	t.Parallel()
	const readme = "# floeberg\n\n| a |\n| --- |\n| b |\n\nText.\n\n| part | pages |\n| --- | --- |\n" +
		"| Start | [Quick start](#try-it), [Nodes](docs/nodes.md) |\n| Use | [A, B](docs/backup.md#restore) |\n"
	got := fmt.Sprint(manual.New(fstest.MapFS{"README.md": {Data: []byte(readme)}}).Menu())
	if want := "[{Start [{Quick start README#try-it} {Nodes nodes}]} {Use [{A, B backup#restore}]}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if menu := manual.New(nil).Menu(); menu != nil {
		t.Errorf("a manual without pages has the menu %v", menu)
	}
}
