package catalog

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/rowcount"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Change is a change of one namespace, table or view in the timeline.
type Change struct {
	Kind ObjectKind
	// Verb is the second part of the event's kind: create, register, commit, replace, rebuild, properties, label, rename,
	// drop, unregister, undrop, undo or purge.
	Verb string
	// Path is the name after the change, and From the one before a rename.
	Path, From Path
	Revision   uint64
	// Transaction is part of the transaction's random id. It distinguishes this revision from one with the same number in another history, such as
	// after a restore. Number is the position of the change within the revision.
	Transaction              uint64
	Number                   int
	Time                     time.Time
	Principal, PrincipalName string
	Purge                    bool

	// UUID identifies a table or a view. The field Today is the object's current name, or nil if the object is not in the catalog.
	// Change.visible sets both fields, but only if the caller may see the change.
	UUID  string
	Today Path
	// Visibility is set together with UUID and Today, and determines how much detail the fields below reveal.
	Visibility Visibility
	// Rows is the row count of the main branch after this change. It is nil unless the change affects that branch's rows and the
	// snapshot's summary has a count. Only History.Changes sets it.
	Rows *rowcount.Estimate
	// Change.describe sets the fields below. Properties holds a namespace's properties after the change. The field Set lists the properties that
	// the change has set. The field Removed lists the properties that the change has removed.
	iceberg.Delta
	Properties   map[string]string
	Set, Removed []string
	// Maintenance is true for a commit that only rewrites files, expires snapshots or sets statistics, according to its
	// writer.
	Maintenance bool
	// Irreversible is true if an undo certainly can't take the change back. It is set only with ListChanges.CheckUndo.
	Irreversible bool

	event *state.Event
	// today is the object's current version, which may be dropped. It is nil if the object is gone for good. Change.visible sets it.
	today *object
	// expired holds the keys of the snapshots that the change has removed. It also holds the keys of the snapshots that have lost their parent
	// through the change.
	expired [][]byte
}

// maxSkippedEntries is the number of unwanted timeline entries after which a new seek is faster than continuing the
// scan.
const maxSkippedEntries = 16

// eachRevision calls fn for each of the given revisions, until fn returns false. fn gets the revision's timeline entry and the entry's
// changes in the warehouse. The revisions must be ascending. Revisions that were trimmed from history are skipped.
func eachRevision(ctx context.Context, v *state.View, warehouse string, revisions []uint64, fn func(*state.TimelineEntry, []*Change) (bool, error)) error {
	created, err := createdAt(v, warehouse)
	if err != nil {
		return err
	}
	if v, err = ledger.InWarehouse(v, warehouse); err != nil {
		return err
	}
	var failed error
	for more := true; more && failed == nil && len(revisions) > 0; {
		more = false
		err := v.Timeline(max(revisions[0]-1, created), func(e *state.TimelineEntry) bool {
			passed, wanted := slices.BinarySearch(revisions, e.Revision)
			revisions, more = revisions[passed:], true
			if wanted {
				var changes []*Change
				if changes, failed = changesIn(e, warehouse); failed == nil {
					more, failed = fn(e, changes)
				}
				revisions, failed = revisions[1:], cmp.Or(failed, ctx.Err())
			}
			return more && failed == nil && len(revisions) > 0 && revisions[0]-e.Revision <= maxSkippedEntries
		})
		if err != nil {
			return ledger.Unreadable(err)
		}
	}
	return failed
}

func changesIn(e *state.TimelineEntry, warehouse string) (changes []*Change, err error) {
	var snapshots map[string][][]byte
	for i, payload := range e.Events {
		event := &state.Event{}
		if err := state.Decode(state.Value{Data: payload}, event); err != nil {
			return nil, ledger.Unreadable(err)
		}
		c := &Change{Revision: e.Revision, Transaction: e.ID, Number: i, Time: state.Time(e.TimeMs)}
		if !c.setEvent(event, warehouse) {
			continue
		}
		if snapshots == nil {
			snapshots = snapshotKeys(e.Replaced)
		}
		c.expired = snapshots[string(event.Id)]
		changes = append(changes, c)
	}
	return changes, nil
}

// setEvent copies the fields of an event into the change. It returns false unless the event concerns a namespace, table
// or view of the warehouse.
func (c *Change) setEvent(event *state.Event, warehouse string) bool {
	kind, verb, _ := strings.Cut(event.Kind, ".")
	if event.Kind == purgeEvent {
		kind = string(TableObject)
	}
	c.Kind, c.Verb, c.Path, c.event = ObjectKind(kind), verb, event.Namespace, event
	c.Principal, c.PrincipalName, c.Purge = event.Principal, event.PrincipalName, event.Purge
	if c.Kind != NamespaceObject {
		c.Path = Identifier{event.Namespace, event.Name}.Path()
	}
	if event.FromName != "" {
		c.From = Identifier{event.FromNamespace, event.FromName}.Path()
	}
	return event.Warehouse == warehouse && slices.Contains(ObjectKinds, c.Kind)
}

// snapshotKeys picks the keys that belong to table snapshots, and returns copies of them, grouped by table id.
func snapshotKeys(keys [][]byte) map[string][][]byte {
	byTable := map[string][][]byte{}
	for _, key := range keys {
		if list, _, err := state.PartOf(key); err == nil && iceberg.List(list) == iceberg.Snapshots {
			id := string(state.PartOwner(key))
			byTable[id] = append(byTable[id], bytes.Clone(key))
		}
	}
	return byTable
}

// Fingerprint returns a value that distinguishes this change from the other changes of its revision. The field Number does that too, but gaps
// in the numbers would reveal changes that are hidden from the caller.
func (c *Change) Fingerprint() string {
	return strconv.FormatUint(xxh3.HashString(fmt.Sprint(c.Verb, c.subject(), c.event.SnapshotId)), 36)
}

// pathBefore returns the name that the object had before the change, if it existed.
func (c *Change) pathBefore() Path {
	if c.From != nil {
		return c.From
	}
	return c.Path
}

// touches reports whether the object has a name at or below a path, before or after the change.
func (c *Change) touches(path Path) bool { return c.Path.Within(path) || c.pathBefore().Within(path) }

// ends reports whether the object is not in the catalog after the change.
func (c *Change) ends() bool { return c.Verb == "drop" || c.Verb == "unregister" }

// visible reports whether the caller may see the object before and after the change.
func (c *Change) visible(v *state.View, caller viewer) (bool, error) {
	if possible, err := caller.mightSee(c.Kind, c.Path, ""); err != nil || !possible {
		return false, err
	}
	if c.Verb == purgeVerb {
		return c.purgeVisible(v, caller)
	}
	type stand struct {
		revision uint64
		path     Path
	}
	stands := []stand{{c.Revision, c.Path}}
	switch {
	case c.ends():
		stands[0].revision--
	case c.From != nil || c.Verb == "label":
		stands = append(stands, stand{c.Revision - 1, c.pathBefore()})
	}
	least := Whole
	for _, at := range stands {
		then, err := findObject(v.At(at.revision), c.event.Warehouse, c.Kind, at.path)
		if err != nil || then == nil {
			return false, err
		}
		today, err := then.today(v, c.event.Warehouse)
		if err != nil {
			return false, err
		}
		s, err := newObjectVersion(v, c.event.Warehouse, then, today)
		if err != nil {
			return false, err
		}
		seen, err := caller.sees(*s)
		if err != nil || seen == Invisible {
			return false, err
		}
		least, c.today = min(least, seen), today
		if today != nil && today.dropped == nil {
			c.Today = today.path
		}
		if then.record != nil {
			c.UUID = strings.ToLower(then.record.GetUuid())
		}
	}
	c.Visibility = least
	return true, nil
}

// describe sets the details of a change by comparing the object before and after the change.
func (c *Change) describe(v *state.View) error {
	before, after := v.At(c.Revision-1), v.At(c.Revision)
	if c.Kind == TableObject && (c.arrives() || c.Verb == "rebuild") {
		if err := c.describeArrival(after); err != nil {
			return err
		}
	}
	switch {
	case c.Verb == "rename":
		c.Summary = []string{"from " + c.From.String()}
	case c.Purge:
		c.Summary = []string{"with purge"}
	case c.ends() || c.Verb == "label" || c.Verb == purgeVerb:
	case c.Kind == NamespaceObject:
		return c.describeNamespace(before, after)
	case c.Kind == ViewObject:
		return c.describeView(before, after)
	case c.Verb == "register" || c.Verb == "undrop" || c.Verb == "rebuild":
		if c.Visibility == Whole {
			c.Summary = []string{c.event.MetadataLocation}
		}
	default:
		return c.describeTable(before, after)
	}
	return nil
}

func (c *Change) describeNamespace(before, after *state.View) error {
	var properties [2]map[string]string
	for i, v := range []*state.View{before, after} {
		rec, _, ok, err := v.Namespace(c.event.Warehouse, c.Path)
		if err != nil {
			return ledger.Unreadable(err)
		}
		if ok {
			properties[i] = namespaceInfo(rec, 0, 0).Properties
		}
	}
	c.Properties = properties[1]
	c.Set, c.Removed = iceberg.ChangedProperties(properties[0], properties[1])
	delta := iceberg.PropertiesDelta(properties[0], properties[1])
	c.Summary, c.Details = delta.Summary, delta.Details
	return nil
}

func (c *Change) describeView(before, after *state.View) error {
	var versions [2]*iceberg.View
	for i, v := range []*state.View{before, after} {
		o, err := findObject(v, c.event.Warehouse, ViewObject, c.Path)
		if err != nil {
			return err
		}
		// If the view got this name in the same revision, this lookup finds no earlier version. The description then covers the whole
		// view.
		if o != nil && bytes.Equal(o.record.GetId(), c.event.Id) {
			if versions[i], err = iceberg.ParseView(o.asView().record.Metadata); err != nil {
				return ledger.Unreadable(err)
			}
		}
	}
	if versions[1] != nil {
		c.Delta = iceberg.ViewDelta(versions[0], versions[1])
	}
	return nil
}

func (c *Change) describeTable(before, after *state.View) error {
	id := c.event.Id
	var old *iceberg.Table
	t, err := metadata.ReadOutline(after, id, nil)
	if err != nil {
		return err
	}
	// The end of the range excludes the snapshots of later commits.
	added := snapshotRange(id, 0, t.NextSnapshotOrdinal())
	var expired []state.KeyRange
	if c.Verb != "create" {
		for _, key := range slices.SortedFunc(slices.Values(c.expired), bytes.Compare) {
			expired = append(expired, state.KeyRange{Start: key, End: append(slices.Clip(key), 0)})
		}
		if old, err = metadata.ReadOutline(before, id, expired); err != nil {
			return err
		}
		added.Start = state.PartKey(id, uint8(iceberg.Snapshots), old.NextSnapshotOrdinal())
	}
	changed := expired
	if bytes.Compare(added.Start, added.End) < 0 {
		changed = append(changed, added)
	}
	if changed != nil {
		t, err = metadata.ReadOutline(after, id, changed)
	}
	switch {
	case err != nil:
		return err
	case c.event.Branch != "":
		c.Delta = iceberg.AppendDelta(old, t, c.event.SnapshotId, c.event.Branch, c.event.Last)
	default:
		c.Delta = iceberg.TableDelta(old, t)
	}
	c.Maintenance = c.Verb == "commit" && (c.event.Maintenance || c.OnlyMaintains())
	if c.Visibility != Whole {
		return c.Visibility.Outline().Delta(&c.Delta)
	}
	return nil
}
