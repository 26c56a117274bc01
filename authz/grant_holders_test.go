package authz_test

import (
	"fmt"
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
