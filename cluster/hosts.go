package cluster

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/health"
)

// votersByHost has the ids of the voters on each machine. It omits voters that don't know their machine.
type votersByHost map[string][]string

func (v votersByHost) add(host, id string) {
	if host != "" {
		v[host] = append(v[host], id)
	}
}

// failureTolerance returns how many machines may fail if the cluster can lose spareVoters voters. It assumes that the
// machines with the most voters fail first, and that each voter missing from v runs on a separate machine.
func (v votersByHost) failureTolerance(spareVoters int) int {
	var sizes []int
	for _, ids := range v {
		sizes = append(sizes, len(ids))
	}
	slices.Sort(sizes)
	slices.Reverse(sizes)
	for failed, size := range sizes {
		if size > spareVoters {
			return failed
		}
		spareVoters -= size
	}
	return len(sizes) + spareVoters
}

// problems returns a problem for each machine that runs several voters.
func (v votersByHost) problems() []health.Problem {
	var out []health.Problem
	for _, host := range slices.Sorted(maps.Keys(v)) {
		ids := slices.Sorted(slices.Values(v[host]))
		if len(ids) > 1 {
			out = append(out, kindMachineShared.Problemf(
				"the voters %s run on the machine %s, and would fail together: give each its own machine", strings.Join(ids, ", "), host))
		}
	}
	return out
}
