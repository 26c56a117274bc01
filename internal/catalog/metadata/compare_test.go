package metadata

import (
	"strings"
	"testing"
)

// A table that differs everywhere does not make an endless list.
func TestDifferencesAreBounded(t *testing.T) {
	t.Parallel()
	found := &Verification{}
	cmp := comparison{found: found}
	long := `"` + strings.Repeat("é", maxDifferenceBytes) + `"`
	cmp.raw("/x", []byte("["+strings.Repeat(long+",", maxDifferences)+"1]"), []byte("["+strings.Repeat("2,", maxDifferences)+"3]"))
	if len(found.Differences) != maxDifferences || !found.More {
		t.Errorf("%d differences, more: %v", len(found.Differences), found.More)
	}
	if got := found.Differences[0].Catalog; len(got) > maxDifferenceBytes+8 || !strings.HasSuffix(got, "…") {
		t.Errorf("shown as %q", got)
	}
	found = &Verification{}
	cmp.found = found
	for _, pair := range [][2]string{{`{"a":1}`, `[1]`}, {`[1]`, `{"a":1}`}, {`1`, `"1"`}, {`1.0`, `1`}, {`null`, `[]`}, {`{"a":1}`, `{"b":1}`}, {`[1]`, `[1,2]`}, {`[1,2]`, `[1]`}, {`{`, `{}`}} {
		before := len(found.Differences)
		if cmp.raw("", []byte(pair[0]), []byte(pair[1])); len(found.Differences) == before {
			t.Errorf("%s and %s are taken for the same", pair[0], pair[1])
		}
	}
	before := len(found.Differences)
	cmp.raw("", []byte(`{"a":[1,{"b":null}],"c":"\u00e9"}`), []byte(`{ "c":"é", "a":[1,{"b":null}] }`))
	if len(found.Differences) != before {
		t.Errorf("another order is taken for another value: %+v", found.Differences[before:])
	}
}
