package tables

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

func TestRecursiveUndropLeavesEarlierPurgesAlone(t *testing.T) {
	t.Parallel()
	accident := time.Unix(1_800_000_000, 0)
	drop := func(name string, secondsBefore int, purge, by string) management.Dropped {
		d := management.Dropped{Kind: "table", Path: strings.Split(name, "."), DroppedAt: accident.Add(-time.Duration(secondsBefore) * time.Second), Purge: purge, By: management.Author{ID: by}}
		if name == "n" {
			d.Kind = "namespace"
		}
		return d
	}
	drops := []management.Dropped{
		drop("n", 0, "none", "ann"), drop("n.a", 1, "waiting", "ann"), drop("n.b", 3, "held", "ann"), drop("n.bobs", 4, "waiting", "bob"),
		drop("n.erased", 600, "waiting", "ann"), drop("n.erased", 700, "none", "ann"), drop("n.old", 9000, "none", "ann"),
	}
	for _, tc := range []struct {
		drops []management.Dropped
		since time.Time
		want  []string
	}{
		{drops, time.Time{}, []string{"a", "b", "old"}},
		{slices.Delete(slices.Clone(drops), 3, 4), time.Time{}, []string{"a", "b", "old"}},
		{drops, accident.Add(-time.Hour), []string{"a", "b", "bobs", "erased"}},
	} {
		back, _ := recursion{since: tc.since}.choose(client.Name{"n"}, tc.drops)
		var got []string
		for _, d := range back {
			got = append(got, d.Path[1])
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("since %v: %q come back, want %q", tc.since, got, tc.want)
		}
	}
}
