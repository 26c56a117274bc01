package rows_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// The result depends neither on the order of the data files nor on the keys that the cache had to drop.
func TestKeyCache(t *testing.T) {
	t.Parallel()
	const keys, files = 400, 12
	rng, scopes := rand.New(rand.NewPCG(1, 2)), []string{"", "a", "b"}
	f := newFixture(t, required(1, "id", "long"))
	data := &f.add(f.fields, numbers(keys)).Task.File
	var all []rows.Sequenced
	deleted := make([][]uint32, files)
	for i := range files {
		var content []row
		for _, key := range rng.Perm(keys)[:80] {
			content, deleted[i] = append(content, row{1: int64(key)}), append(deleted[i], uint32(key))
		}
		d := f.file(scan.EqualityDeletes, encode(t, f.fields, content, true), len(content))
		d.EqualityIDs = []int64{1}
		all = append(all, rows.Sequenced{File: d, SequenceNumber: int64(i + 1), Scope: scopes[(i+1)%3]})
	}
	for _, memory := range []int64{1, 10_000, 30_000, 1 << 20} {
		cache, err := rows.NewKeyCache(f.store, f.table(), memory)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range rng.Perm(2 * files) {
			var applying []rows.Sequenced
			var want rows.Positions
			for i := n / 2; i < files; i++ {
				if all[i].Scope != scopes[1+n%2] {
					applying = append(applying, all[i])
					want.AddMany(deleted[i])
				}
			}
			if got, err := cache.Match(t.Context(), data, applying); err != nil || !slices.Equal(got.ToArray(), want.ToArray()) {
				t.Fatalf("with %d bytes: got %v, %v, want %v", memory, got, err, &want)
			}
		}
	}
}
