package iceberg

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Delta describes how two versions of a table or view differ.
type Delta struct {
	// Updates are the updates that a commit would need to turn the first version into the second.
	Updates []json.RawMessage
	// Summary describes the same changes in a few human-readable words.
	Summary []string
	// Details has an element for each element of Summary. It is nil for a new table.
	Details []Detail
	// RowsChanged has the branches that may have other rows than before.
	RowsChanged []string
}

// add appends an update with the given action and JSON members to d.Updates.
func (d *Delta) add(action string, members ...jsonread.Member) {
	dst := jsonread.AppendStringMember([]byte{'{'}, "action", action)
	for _, m := range members {
		dst = jsonread.AppendRawMember(dst, m.Name, m.Raw)
	}
	d.Updates = append(d.Updates, append(dst, '}'))
}

func (d *Delta) describe(detail Detail, format string, args ...any) {
	d.Details = append(d.Details, detail)
	d.Summary = append(d.Summary, fmt.Sprintf(format, args...))
}

// valued returns a member with a number, a string, or a list or map of those.
func valued(name string, value any) jsonread.Member {
	raw, _ := json.Marshal(value) // it fails for no such value
	return jsonread.Member{Name: name, Raw: raw}
}

// TableDelta compares two versions of a table. For a new table, the parameter named before is nil. The caller may omit the logs from both
// versions. It may also omit the snapshots that the versions share.
func TableDelta(before, after *Table) Delta {
	if before == nil {
		d := TableDelta(&Table{head: head{currentSchemaID: lastAdded, defaultSpecID: lastAdded, defaultSortOrderID: lastAdded, currentSnapshotID: noSnapshot}}, after)
		d.Summary = []string{fmt.Sprintf("format version %d at %s", after.formatVersion, after.location)}
		d.Details = nil
		return d
	}
	var d Delta
	d.identity(before.uuid, after.uuid, before.formatVersion, after.formatVersion)
	d.definitions(&before.head, &after.head)
	d.location(before.location, after.location)
	d.properties(before.properties, after.properties)
	d.snapshots(before, after)
	d.statistics(before, after, Statistics, "statistics")
	d.statistics(before, after, PartitionStatistics, "partition-statistics")
	d.removedDefinitions(&before.head, &after.head)
	return d
}

func (d *Delta) identity(uuidBefore, uuid string, versionBefore, version int) {
	if uuid != uuidBefore {
		d.add("assign-uuid", valued("uuid", uuid))
	}
	if version != versionBefore {
		d.add("upgrade-format-version", valued("format-version", version))
		d.describe(Detail{Type: DetailFormatVersion, FormatVersion: version}, "format version %d", version)
	}
}

// onlyIn returns the elements of list that are not in other. It compares the texts that raw returns.
func onlyIn[E any](list, other []E, raw func(E) []byte) []E {
	has := make(map[string]bool, len(other))
	for _, e := range other {
		has[string(raw(e))] = true
	}
	return slices.DeleteFunc(slices.Clone(list), func(e E) bool { return has[string(raw(e))] })
}

func rawSchema(s *types.Schema) []byte      { return s.JSON() }
func rawSpec(s *types.PartitionSpec) []byte { return s.JSON() }
func rawKey(k encryptionKey) []byte         { return k.raw }
func rawItem(it item) []byte                { return it.raw }

func (d *Delta) definitions(before, after *head) {
	for _, s := range onlyIn(after.schemas, before.schemas, rawSchema) {
		d.add("add-schema", jsonread.Member{Name: "schema", Raw: s.JSON()})
	}
	if after.currentSchemaID != before.currentSchemaID {
		d.add("set-current-schema", valued("schema-id", after.currentSchemaID))
		detail, columns := columnChanges(before.currentSchema(), after.currentSchema())
		d.describe(detail, "schema %d%s", after.currentSchemaID, columns)
	}
	for _, s := range onlyIn(after.specs, before.specs, rawSpec) {
		d.add("add-spec", jsonread.Member{Name: "spec", Raw: s.JSON()})
	}
	if after.defaultSpecID != before.defaultSpecID {
		d.add("set-default-spec", valued("spec-id", after.defaultSpecID))
		d.describe(Detail{Type: DetailPartitioning}, "partition spec %d", after.defaultSpecID)
	}
	for _, o := range onlyIn(after.sortOrders, before.sortOrders, func(o *types.SortOrder) []byte { return o.JSON() }) {
		d.add("add-sort-order", jsonread.Member{Name: "sort-order", Raw: o.JSON()})
	}
	if after.defaultSortOrderID != before.defaultSortOrderID {
		d.add("set-default-sort-order", valued("sort-order-id", after.defaultSortOrderID))
		d.describe(Detail{Type: DetailSortOrder}, "sort order %d", after.defaultSortOrderID)
	}
	for _, k := range onlyIn(after.encryptionKeys, before.encryptionKeys, rawKey) {
		d.add("add-encryption-key", jsonread.Member{Name: "encryption-key", Raw: k.raw})
	}
}

// columnChanges names the columns that were added, dropped or changed. It returns them as a Detail, and as a text in parentheses.
func columnChanges(before, after *types.Schema) (Detail, string) {
	detail := Detail{Type: DetailSchema}
	if before == nil {
		return detail, ""
	}
	old, errOld := before.Index()
	current, err := after.Index()
	if errOld != nil || err != nil {
		return detail, ""
	}
	var names []string
	add := func(list *[]string, sign, path string) {
		names = append(names, sign+path)
		detail.Count++
		if detail.Count <= maxNames {
			*list = append(*list, path)
		}
	}
	for i := range current.Fields {
		switch f, was := &current.Fields[i], old.FieldByID(current.Fields[i].ID); {
		case was == nil:
			add(&detail.AddedColumns, "+", f.Path)
		case was.Name != f.Name || was.Required != f.Required || f.Type.Kind < types.KindStruct && was.Type.Text != f.Type.Text:
			add(&detail.ChangedColumns, "~", f.Path)
		}
	}
	for i := range old.Fields {
		if current.FieldByID(old.Fields[i].ID) == nil {
			add(&detail.DroppedColumns, "-", old.Fields[i].Path)
		}
	}
	if len(names) == 0 {
		return detail, ""
	}
	return detail, " (" + someOf(names) + ")"
}

// someOf joins the first maxNames names, and says how many more there are.
func someOf(names []string) string {
	if len(names) > maxNames {
		return strings.Join(names[:maxNames], ", ") + " and " + strconv.Itoa(len(names)-maxNames) + " more"
	}
	return strings.Join(names, ", ")
}

func (d *Delta) removedDefinitions(before, after *head) {
	var schemas, specs []int
	for _, s := range onlyIn(before.schemas, after.schemas, rawSchema) {
		schemas = append(schemas, s.ID())
	}
	for _, s := range onlyIn(before.specs, after.specs, rawSpec) {
		specs = append(specs, s.ID)
	}
	if schemas != nil {
		d.add("remove-schemas", valued("schema-ids", schemas))
	}
	if specs != nil {
		d.add("remove-partition-specs", valued("spec-ids", specs))
	}
	for _, k := range onlyIn(before.encryptionKeys, after.encryptionKeys, rawKey) {
		d.add("remove-encryption-key", valued("key-id", k.id))
	}
}

func (d *Delta) location(before, after string) {
	if before != after {
		d.add("set-location", valued("location", after))
		d.describe(Detail{Type: DetailLocation}, "location %s", after)
	}
}

// ChangedProperties returns the names of the properties that were set, and of those that were removed.
func ChangedProperties(before, after map[string]string) (set, removed []string) {
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if old, had := before[name]; !had || old != after[name] {
			set = append(set, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if _, has := after[name]; !has {
			removed = append(removed, name)
		}
	}
	return set, removed
}

// PropertiesDelta compares the properties of a namespace.
func PropertiesDelta(before, after map[string]string) (d Delta) {
	d.properties(before, after)
	return d
}

func (d *Delta) properties(before, after map[string]string) {
	set, removed := ChangedProperties(before, after)
	if set != nil {
		updates := make(map[string]string, len(set))
		for _, name := range set {
			updates[name] = after[name]
		}
		d.add("set-properties", valued("updates", updates))
		d.describe(propertiesDetail(DetailSetProperties, set), "set %s", someOf(set))
	}
	if removed != nil {
		d.add("remove-properties", valued("removals", removed))
		d.describe(propertiesDetail(DetailRemoveProperties, removed), "unset %s", someOf(removed))
	}
}

// snapshotsOnlyIn returns the snapshots of t that other lacks. A snapshot that has only lost its parent id counts as unchanged.
func snapshotsOnlyIn(t, other *Table) []item {
	return onlyIn(slices.Collect(t.lists[Snapshots].all()), slices.Collect(other.lists[Snapshots].all()), func(it item) []byte {
		return fmt.Append(nil, it.ordinal, it.id)
	})
}

func (d *Delta) snapshots(before, after *Table) {
	added := map[int64]bool{}
	returned := 0
	for _, it := range snapshotsOnlyIn(after, before) {
		if n, err := storedLong(it.raw, "sequence-number"); err == nil && n > 0 && n < before.lastSequenceNumber { // by an undo
			d.add("add-snapshot", jsonread.Member{Name: "snapshot", Raw: it.raw})
			returned++
			continue
		}
		d.addSnapshot(it.raw)
		added[it.id] = true
	}
	if returned > 0 {
		d.describe(Detail{Type: DetailRestore, Count: returned}, "snapshots back: %d", returned)
	}
	refsBefore, refs := before.allRefs(), after.allRefs()
	for _, ref := range refs {
		i, had := findRef(refsBefore, ref.name)
		if had && refsBefore[i].equal(ref.Ref) {
			continue
		}
		if d.setRef(ref); ref.name != MainBranch || !added[ref.SnapshotID] {
			d.describe(Detail{Type: DetailSetRef, Ref: ref.name, RefType: string(ref.Type)}, "%s %s at snapshot %d", ref.Type, ref.name, ref.SnapshotID)
		}
		if ref.Type == Branch && (!had || !after.onlyRewrites(refsBefore[i].SnapshotID, ref.SnapshotID)) {
			d.RowsChanged = append(d.RowsChanged, ref.name)
		}
	}
	for _, ref := range refsBefore {
		if _, has := findRef(refs, ref.name); !has {
			d.add("remove-snapshot-ref", valued("ref-name", ref.name))
			d.describe(Detail{Type: DetailRemoveRef, Ref: ref.name, RefType: string(ref.Type)}, "no %s %s", ref.Type, ref.name)
			if ref.name == MainBranch {
				d.RowsChanged = append(d.RowsChanged, MainBranch)
			}
		}
	}
	d.expired(before, after)
}

func (d *Delta) expired(before, after *Table) {
	var removed []int64
	for _, it := range snapshotsOnlyIn(before, after) {
		removed = append(removed, it.id)
	}
	if removed != nil {
		d.add("remove-snapshots", valued("snapshot-ids", removed))
		d.describe(Detail{Type: DetailExpiry, Count: len(removed)}, "snapshots expired: %d", len(removed))
	}
}

func (d *Delta) addSnapshot(raw []byte) {
	d.add("add-snapshot", jsonread.Member{Name: "snapshot", Raw: raw})
	summary := summaryOf(raw)
	if s, err := parseSnapshot(raw); err == nil && !s.ChangesRows() {
		work := cmp.Or(summary[MaintenanceKey], s.Operation)
		d.describe(Detail{Type: DetailRewrite, Operation: work}, "files rewritten (%s)", work)
		return
	}
	operation := cmp.Or(summary["operation"], "snapshot")
	text := operation
	for _, count := range [][2]string{
		{"added-records", " +%s rows"}, {"deleted-records", " -%s rows"},
		{"added-position-deletes", ", %s position deletes"}, {"added-equality-deletes", ", %s equality deletes"},
	} {
		if n := summary[count[0]]; n != "" && n != "0" {
			text += fmt.Sprintf(count[1], n)
		}
	}
	count := func(name string) uint64 {
		n, _ := strconv.ParseUint(summary[name], 10, 63) // 0 if it is unknown
		return n
	}
	d.describe(Detail{
		Type: DetailSnapshot, Operation: operation, AddedRows: count("added-records"), DeletedRows: count("deleted-records"),
		PositionDeletes: count("added-position-deletes"), EqualityDeletes: count("added-equality-deletes"),
	}, "%s", text)
}

func (d *Delta) setRef(ref namedRef) {
	d.add("set-snapshot-ref", append([]jsonread.Member{valued("ref-name", ref.name)}, jsonread.Object(ref.raw, "ref").Members...)...)
}

func (d *Delta) statistics(before, after *Table, l List, name string) {
	old, current := slices.Collect(before.lists[l].all()), slices.Collect(after.lists[l].all())
	set := map[int64]bool{}
	for _, it := range onlyIn(current, old, rawItem) {
		id, _ := storedLong(it.raw, "snapshot-id") // it was checked before it was stored
		set[id] = true
		d.add("set-"+name, jsonread.Member{Name: name, Raw: it.raw})
		d.describe(Detail{Type: DetailStatistics}, "%s of snapshot %d", name, id)
	}
	for _, it := range onlyIn(old, current, rawItem) {
		if id, _ := storedLong(it.raw, "snapshot-id"); !set[id] {
			d.add("remove-"+name, valued("snapshot-id", id))
		}
	}
}

// AppendDelta describes one of several appends that were committed together as one version. If the parameter last is true, the Delta also
// lists the snapshots that expired.
func AppendDelta(before, after *Table, snapshotID int64, branch string, last bool) Delta {
	var d Delta
	if raw, ok := after.snapshotJSON(snapshotID); ok {
		d.addSnapshot(raw)
	}
	if s, ok := after.Snapshot(snapshotID); !ok || s.ChangesRows() {
		d.RowsChanged = []string{branch}
	}
	ref := Ref{Type: Branch}
	if i, ok := findRef(after.refs, branch); ok {
		ref = after.refs[i].Ref
	}
	ref.SnapshotID = snapshotID
	d.setRef(newRef(branch, ref))
	if last {
		d.expired(before, after)
	}
	return d
}

// ViewDelta compares two versions of a view; before is nil for a new one.
func ViewDelta(before, after *View) Delta {
	if before == nil {
		before = &View{currentVersionID: lastAdded}
	}
	var d Delta
	d.identity(before.uuid, after.uuid, before.formatVersion, after.formatVersion)
	for _, s := range onlyIn(after.schemas, before.schemas, rawSchema) {
		d.add("add-schema", jsonread.Member{Name: "schema", Raw: s.JSON()})
	}
	for _, v := range after.versions {
		if old := before.version(v.id); old == nil || !bytes.Equal(old.raw, v.raw) {
			d.add("add-view-version", jsonread.Member{Name: "view-version", Raw: v.raw})
		}
	}
	if after.currentVersionID != before.currentVersionID {
		d.add("set-current-view-version", valued("view-version-id", after.currentVersionID))
		d.describe(Detail{Type: DetailViewVersion}, "version %d", after.currentVersionID)
	}
	d.location(before.location, after.location)
	d.properties(before.properties, after.properties)
	return d
}
