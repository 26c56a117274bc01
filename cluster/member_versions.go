package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
)

// memberVersion describes the binary of a member.
type memberVersion struct {
	id string
	// newest is the newest command version that the member can apply; 0 if that is unknown.
	newest uint32
	// manual is set if the member runs with Options.ManualUpgrade. down is set if the member does not respond.
	manual, down bool
}

// advertisedVersions returns the command versions that this node publishes in its status and in gossip. Normally, "offered" is the newest
// version that the node supports, and "held" is 0. If the node runs with ManualUpgrade, "offered" is command.FirstVersion, and "held" is the
// newest supported version. Offering only the first version blocks an automatic upgrade.
func advertisedVersions(machine versioned, manual bool) (offered, held uint32) {
	if manual {
		return command.FirstVersion, newestCommand(machine)
	}
	return newestCommand(machine), 0
}

// memberVersionFrom builds a memberVersion from the two versions that a member publishes; see advertisedVersions.
func memberVersionFrom(id string, offered, held uint32) memberVersion {
	return memberVersion{id: id, newest: max(offered, held), manual: held > 0}
}

// memberVersions returns the versions of all members, voters or not. It asks each member directly, because the member
// may have been downgraded since it last gossiped. For a member that is down, it uses the last gossiped version.
func (u *upgrades) memberVersions(ctx context.Context) ([]memberVersion, error) {
	servers, err := u.consensus.servers()
	if err != nil {
		return nil, fmt.Errorf("the members are unknown: %w", err)
	}
	var out []memberVersion
	for _, m := range u.statuses(ctx, servers) {
		id := string(m.server.ID)
		p := memberVersion{id: id}
		if m.err == nil {
			p = memberVersionFrom(id, m.status.GetNewestCommand(), m.status.GetHeldCommand())
		} else if last, seen := u.gossip.Last(id); seen {
			p = memberVersionFrom(id, last.GetNewestCommand(), last.GetHeldCommand())
		}
		p.down = m.err != nil
		out = append(out, p)
	}
	slices.SortFunc(out, func(a, b memberVersion) int { return strings.Compare(a.id, b.id) })
	return out, nil
}

// versionRule chooses the cluster's command version from the versions that its members support. An error explains why
// the version can't be raised.
type versionRule func(versions []memberVersion, inUse uint32) (uint32, error)

// commonVersion is the versionRule for a new cluster. It chooses the newest version that every member supports.
func commonVersion(versions []memberVersion, inUse uint32) (to uint32, _ error) {
	for _, p := range versions {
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

// automaticVersion is the versionRule for automatic upgrades. It returns commonVersion, but refuses if a member has
// ManualUpgrade.
func automaticVersion(versions []memberVersion, inUse uint32) (uint32, error) {
	to, err := commonVersion(versions, inUse)
	var manual []string
	for _, p := range versions {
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

// finalVersion is the versionRule for FinishUpgrade. It chooses the newest version that at least one member supports. It refuses to
// raise the cluster to that version if a member does not respond or does not support the version.
func finalVersion(versions []memberVersion, inUse uint32) (uint32, error) {
	to := inUse
	for _, p := range versions {
		to = max(to, p.newest)
	}
	var faults []string
	for _, p := range versions {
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

func (p memberVersion) tooOld() string {
	return fmt.Sprintf("%s knows command versions up to %d: upgrade it", p.id, p.newest)
}
