package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
)

// program describes the program of a member.
type program struct {
	id string
	// newest is the newest command version that it applies; 0 if that is unknown.
	newest uint32
	// manual is set if it runs with Options.ManualUpgrade, down if it does not answer.
	manual, down bool
}

// advertisedVersions returns the command versions for this node's status and gossip. A node with ManualUpgrade offers
// only the first one, because that also stops a leader of an older release. Its real version is held.
func advertisedVersions(machine versioned, manual bool) (offered, held uint32) {
	if manual {
		return command.FirstVersion, newestCommand(machine)
	}
	return newestCommand(machine), 0
}

// programFrom is the reverse of advertisedVersions.
func programFrom(id string, offered, held uint32) program {
	return program{id: id, newest: orFirstVersion(max(offered, held)), manual: held > 0}
}

// programs returns the programs of all members, voters or not. It asks the members, because one may run an older
// program than it last gossiped. For a member that is down, its last gossip counts.
func (u *upgrades) programs(ctx context.Context) ([]program, error) {
	servers, err := u.consensus.servers()
	if err != nil {
		return nil, fmt.Errorf("the members are unknown: %w", err)
	}
	var out []program
	for _, m := range u.statuses(ctx, servers) {
		id := string(m.server.ID)
		p := program{id: id}
		if m.err == nil {
			p = programFrom(id, m.status.GetNewestCommand(), m.status.GetHeldCommand())
		} else if last, seen := u.gossip.Last(id); seen {
			p = programFrom(id, last.GetNewestCommand(), last.GetHeldCommand())
		}
		p.down = m.err != nil
		out = append(out, p)
	}
	slices.SortFunc(out, func(a, b program) int { return strings.Compare(a.id, b.id) })
	return out, nil
}

// versionRule returns the command version for a cluster with these programs, or why it stays at the one in use.
type versionRule func(programs []program, inUse uint32) (uint32, error)

// commonVersion is the rule for a new cluster: the newest version that every member applies.
func commonVersion(programs []program, inUse uint32) (to uint32, _ error) {
	for _, p := range programs {
		switch {
		case p.newest == 0:
			return 0, refuse("%s is down and its version is unknown: start it, or remove it", p.id)
		case p.newest <= inUse:
			return 0, refuse("%s", p.tooOld())
		case to == 0 || p.newest < to:
			to = p.newest
		}
	}
	return to, nil
}

// automaticVersion is the rule without an operator: the common version, unless a member has ManualUpgrade.
func automaticVersion(programs []program, inUse uint32) (uint32, error) {
	to, err := commonVersion(programs, inUse)
	var manual []string
	for _, p := range programs {
		if p.manual {
			manual = append(manual, p.id)
		}
	}
	if err != nil || len(manual) == 0 {
		return to, err
	}
	return 0, refuse(`the upgrade waits for "floeberg cluster upgrade finish", because --upgrade is manual on %s; `+
		"until then the nodes can go back to the older version", strings.Join(manual, ", "))
}

// finalVersion is the rule for an operator: the newest version of any member, which all must confirm.
func finalVersion(programs []program, inUse uint32) (uint32, error) {
	to := inUse
	for _, p := range programs {
		to = max(to, p.newest)
	}
	var faults []string
	for _, p := range programs {
		if p.down {
			faults = append(faults, p.id+" does not respond: start it, or remove it")
		} else if p.newest < to {
			faults = append(faults, p.tooOld())
		}
	}
	if to > inUse && len(faults) > 0 {
		return 0, refuse("the cluster stays at command version %d: %s", inUse, strings.Join(faults, "; "))
	}
	return to, nil
}

func (p program) tooOld() string {
	return fmt.Sprintf("%s knows command versions up to %d: upgrade it", p.id, p.newest)
}
