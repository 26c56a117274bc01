package maintenance

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// wasEarlierBuild reports whether a dropped table had this table's location or name, or one of the names that dbt uses while it rebuilds it.
func (m *maintained) wasEarlierBuild(left *state.Dropped) bool {
	id, name := catalog.Path(left.Path).Identifier(), m.Name.Name
	isNamesake := slices.Equal(id.Namespace, m.Name.Namespace) && slices.Contains([]string{name, name + "__dbt_backup", name + "__dbt_tmp"}, id.Name)
	return isNamesake || left.GetTable().GetLocation() == m.Record.Location
}

// earlierBuildCaveats returns a caveat for each fate of the earlier builds that still have files. They name no table, which may be
// hidden from the caller.
func (m *maintained) earlierBuildCaveats() (caveats []string, failed error) {
	var untilMs uint64
	add := func(fate string) {
		caveats = append(caveats, "deleted rows may still be in the files of a dropped table that had this name or location, or was a dbt build of it; "+fate)
	}
	name, location := []byte(m.Name.Name), []byte(m.Record.Location)
	err := m.tx.View.Scan(state.RemainsOf(m.tx.Warehouse.Name), func(_ []byte, value state.Value) bool {
		if !bytes.Contains(value.Data, name) && !bytes.Contains(value.Data, location) { // saves decoding thousands of records
			return true
		}
		remains := &state.Remains{}
		if failed = state.Decode(value, remains); failed != nil || !m.wasEarlierBuild(remains.Dropped) {
			return failed == nil
		}
		var reclaimable bool
		switch reclaimable, failed = catalog.IsReclaimable(m.tx.View, remains); {
		case remains.External:
			add("another catalog may have that table, so its files stay until you delete them there, or with floeberg table drop NAME --purge --now --id ID --force")
		case reclaimable:
			add("they stay until they are purged with floeberg reclaim")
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
