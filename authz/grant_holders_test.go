package authz_test

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

// countedRows is a state that counts its reads.
type countedRows struct {
	rows  map[string]state.Value
	reads int
}

func (c *countedRows) Get(key []byte) (state.Value, bool, error) {
	c.reads++
	value, ok := c.rows[string(key)]
	return value, ok, nil
}

func (c *countedRows) Scan(r state.KeyRange, fn func([]byte, state.Value) bool) error {
	c.reads++
	for _, key := range slices.Sorted(maps.Keys(c.rows)) {
		if key >= string(r.Start) && key < string(r.End) && !fn([]byte(key), c.rows[key]) {
			break
		}
	}
	return nil
}

func TestGroupsWithGrantsElsewhereCostNoRead(t *testing.T) {
	t.Parallel()
	data, err := state.Encode(&state.Grants{Grants: []*state.Grant{{Level: "read"}}})
	if err != nil {
		t.Fatal(err)
	}
	rows, user := &countedRows{rows: map[string]state.Value{}}, &authz.Principal{ID: "ann", Groups: []string{"many"}}
	give := func(group, namespace string) {
		rows.rows[string(state.GrantName{Warehouse: "w", Holder: authz.HolderGroup + group, Namespace: []string{namespace}}.Key())] = state.Value{Data: data}
	}
	for i := range 300 { // more than are cached
		give("many", fmt.Sprintf("n%03d", i))
	}
	for i := range 30 {
		user.Groups = append(user.Groups, fmt.Sprint(i))
		give(fmt.Sprint(i), "elsewhere")
	}
	reader := authz.GrantReader{View: &state.View{Reader: rows, Caches: state.NewCaches()}}
	for _, namespace := range []string{"n000", "n299"} {
		rows.reads = 0
		found := slices.Collect(reader.Over(user, authz.Resource{Kind: authz.KindTable, Warehouse: "w", Namespace: []string{namespace}, Name: "t"}))
		if len(found) != 1 || reader.Err != nil {
			t.Errorf("%s: %v, %v", namespace, found, reader.Err)
		}
	}
	if rows.reads != 3 {
		t.Errorf("the second decision took %d reads", rows.reads)
	}
}

func TestGrantsOnOtherTablesCostNoRead(t *testing.T) {
	t.Parallel()
	data, err := state.Encode(&state.Grants{Grants: []*state.Grant{{Level: "read"}}})
	if err != nil {
		t.Fatal(err)
	}
	table := func(i int) authz.Resource {
		return authz.Resource{Kind: authz.KindTable, Warehouse: "w", Namespace: []string{"sales"}, Name: fmt.Sprint("t", i)}
	}
	rows, user := &countedRows{rows: map[string]state.Value{}}, &authz.Principal{ID: "ann"}
	for i := range 30 {
		user.Groups = append(user.Groups, fmt.Sprint(i))
	}
	for i := range 450 {
		rows.rows[string(table(i).GrantName(authz.HolderGroup+user.Groups[i%30]).Key())] = state.Value{Data: data}
	}
	reader := authz.GrantReader{View: &state.View{Reader: rows, Caches: state.NewCaches()}}
	sales := authz.Resource{Kind: authz.KindNamespace, Warehouse: "w", Namespace: []string{"sales"}}
	if found := slices.Collect(reader.OnEntries(user, sales)); len(found) != 450 { // This call also fills the cache.
		t.Fatalf("found %d grants", len(found))
	}
	nested := authz.Resource{Kind: authz.KindNamespace, Warehouse: "w", Namespace: []string{"sales", "t7"}}
	for _, c := range []struct {
		name         string
		grants       iter.Seq[authz.Grant]
		found, reads int
	}{
		{"a granted table", reader.Over(user, table(7)), 1, 3},
		{"another table", reader.Over(user, table(450)), 0, 0},
		{"their namespace", reader.Over(user, sales), 0, 0},
		{"the tables of a nested namespace", reader.OnEntries(user, nested), 0, 0},
		{"the children of a nested namespace", reader.InChildren(user, nested), 0, 0},
	} {
		rows.reads = 0
		if found := slices.Collect(c.grants); len(found) != c.found || rows.reads != c.reads || reader.Err != nil {
			t.Errorf("%s: %d grants in %d reads, want %d in %d; %v", c.name, len(found), rows.reads, c.found, c.reads, reader.Err)
		}
	}
}
