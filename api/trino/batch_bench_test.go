package trino_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// BenchmarkBatch measures the node's part of SHOW TABLES in a schema with 100,000 tables.
func BenchmarkBatch(b *testing.B) {
	l := newLake(b)
	v, err := l.Log.State()
	if err != nil {
		b.Fatal(err)
	}
	entry, _, err := v.Get(state.TableKey("default", []string{"sales"}, "items"))
	record := slices.Clone(entry.Data)
	v.Close()
	if err != nil {
		b.Fatal(err)
	}
	var writes []*command.Write
	var batch []object
	for i := range 100_000 {
		name := fmt.Sprintf("table_%06d", i)
		writes, batch = append(writes, command.PutValue(state.TableKey("default", []string{"sales"}, name), record)), append(batch, on("lake/sales/"+name))
	}
	for part := range slices.Chunk(writes, 1000) {
		if _, err := l.Log.Propose(b.Context(), &command.Transaction{Writes: part}); err != nil {
			b.Fatal(err)
		}
	}
	request := l.request("batch", "ann", object{"operation": "FilterTables", "filterResources": batch})
	for b.Loop() {
		if response := request.Want(b, l.handler, 200); response.Body.Len() < 5*len(batch) {
			b.Fatalf("tables are missing in an answer of %d bytes", response.Body.Len())
		}
	}
}
