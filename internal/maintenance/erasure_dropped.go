package maintenance

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// wasEarlierBuild reports whether another table has left this table's location, or had its name or one of those that dbt uses while it rebuilds it.
func (m *maintained) wasEarlierBuild(c claims.Claim) bool {
	name := m.Name.Name
	isNamesake := slices.Equal(c.Namespace, m.Name.Namespace) && (c.Name == name || state.DbtModel(c.Name) == name)
	hasLeft := c.Kind == state.ClaimKind_CLAIM_KIND_LEFT && c.Warehouse == m.tx.Warehouse.Name && !bytes.Equal(c.TableID, m.id)
	return hasLeft && (isNamesake || c.Directory == claims.Indexed(m.Record.Location))
}

// earlierBuildCaveats returns a caveat for each fate of the earlier builds that still have files. They name no table, which may be
// hidden from the caller.
func (m *maintained) earlierBuildCaveats() (caveats []string, failed error) {
	var untilMs uint64
	add := func(fate string) {
		caveats = append(caveats, "deleted rows may still be in the files of a dropped table that had this name or location, or was a dbt build of it; "+fate)
	}
	name, location := []byte(m.Name.Name), []byte(claims.Indexed(m.Record.Location))
	err := m.tx.View.Scan(state.SpaceRange(state.SpaceClaim), func(key []byte, value state.Value) bool {
		if !bytes.Contains(value.Data, name) && !bytes.Contains(key, location) { // saves decoding thousands of records
			return true
		}
		c := claims.Claim{Claim: &state.Claim{}}
		c.Directory, c.TableID = state.LocationIn(key)
		if failed = state.Decode(value, c.Claim); failed != nil || !m.wasEarlierBuild(c) {
			return failed == nil
		}
		var remains *state.Remains
		if remains, _, failed = m.tx.View.Remains(c.Warehouse, c.TableID); remains == nil {
			add("no purge deletes them; floeberg usage --refresh names their directory")
			return failed == nil
		}
		var reclaimable bool
		switch reclaimable, failed = catalog.IsReclaimable(m.tx.View, remains); {
		case remains.External:
			add("another catalog may have that table, so its files stay until you delete them there, or with floeberg table drop NAME --purge --now --id ITS-UUID --force")
		case reclaimable:
			add("they stay until it is purged; floeberg reclaim --older-than 0s --dry-run lists it")
		case len(remains.Dropped.PurgeFolders) > 0 && remains.Dropped.UntilMs > m.tx.NowMs():
			untilMs = max(untilMs, remains.Dropped.UntilMs)
		default:
			add("its purge has not finished (see floeberg cluster status and floeberg task list)")
		}
		return failed == nil
	})
	if err = cmp.Or(err, failed); err != nil {
		return nil, ledger.Unreadable(err)
	}
	if untilMs != 0 {
		add("they stay at least until " + state.Time(untilMs).UTC().Format(time.RFC3339) + ", unless you run floeberg table drop NAME --purge --now --id ID (see floeberg table list --dropped)")
	}
	slices.Sort(caveats)
	return slices.Compact(caveats), nil
}
