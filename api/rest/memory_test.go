package rest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/budget"
)

// withMemory limits a node's memory so that a single request can use 1 MB.
func withMemory(o *nodeOptions) { o.Memory = budget.Limits{Total: 3 << 19} }

func manyProperties(prefix string, n int) string {
	members := make([]string, n)
	for i := range members {
		members[i] = fmt.Sprintf(`"%s%x":""`, prefix, i)
	}
	return "{" + strings.Join(members, ",") + "}"
}

func TestRequestsThatNeverFit(t *testing.T) {
	t.Parallel()
	s, large, location := peopleSite(t)
	small := s.node("small", withMemory)
	commit := func(properties string) ask {
		return ask{method: "POST", path: table, body: `{"requirements":[],"updates":[{"action":"set-properties","updates":` + properties + `}]}`}
	}
	file := func(name, members string) ask {
		return ask{method: "POST", path: register, body: registerBody(name, s.putFile(s.root+"/default/"+name+"/v1.json", []byte("{"+members+"}")))}
	}
	s.commitSnapshot(large, table, location, 1, s.manifestOf(location, "eu", 10_000))
	commit(manyProperties("a", 2200)).want(t, small, 200)
	for name, a := range map[string]ask{
		"a long body":           commit(`{"k":"` + strings.Repeat("v", 200<<10) + `"}`),
		"many values":           commit(manyProperties("", 6000)),
		"a table that grows":    commit(manyProperties("b", 2200)),
		"a long file":           file("long", `"k":"`+strings.Repeat("v", 400<<10)+`"`),
		"a file of many values": file("many", `"properties":`+manyProperties("", 6000)),
		"a large manifest":      {method: "POST", path: table + "/plan", body: `{}`},
	} {
		if w := a.of(small); w.Code != 413 || !strings.Contains(w.Body.String(), "--memory-mb leaves 1 MB") {
			t.Errorf("%s: %d %.300s", name, w.Code, w.Body)
		}
	}

	// Even if a table is already too large for the node, clients can load it, append to it and make it smaller.
	commit(manyProperties("b", 20_000)).want(t, large, 200)
	ask{method: "GET", path: table}.want(t, small, 200)
	s.commitSnapshot(small, table, location, 2)
	ask{method: "POST", path: table, body: `{"requirements":[],"updates":[{"action":"remove-properties","removals":["b0"]}]}`}.want(t, small, 200)
}
