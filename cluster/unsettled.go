package cluster

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// unsettled tracks the entries at the end of the log that this node may have applied before a crash. Only a leader knows whether
// these entries are committed. Until a leader has settled them, by committing or replacing them, a read could return older data
// than a read before the crash.
type unsettled struct {
	machine interface {
		applier
		viewer
	}
	// index and term identify the last unsettled entry; 0 if there is none.
	index, term uint64
	// permissionKeys are key ranges that cover every permission record that the unsettled entries change. The ranges may include other keys too.
	permissionKeys []state.KeyRange
	// blank is set if the node started without a log. Such a node can't know which entries it served before it lost its data. So
	// the node remains unsettled until it has caught up.
	blank    bool
	progress *catchUp
}

// findUnsettled scans the log entries after the last one that is known to be committed.
func findUnsettled(ctx context.Context, store *raftstore.Store, machine Machine, progress *catchUp) (*unsettled, error) {
	u := &unsettled{machine: machine, progress: progress, blank: store.Committed() == 0 && store.Uncertain() == 0}
	return u, store.Log().Forwards(ctx, store.Committed()+1, store.Uncertain(), func(entries []*raft.Log) error {
		for _, entry := range entries {
			u.index, u.term = entry.Index, entry.Term
			if entry.Type == raft.LogCommand {
				u.permissionKeys = append(u.permissionKeys, changedPermissionKeys(entry.Data)...)
			}
		}
		return nil
	})
}

// changedPermissionKeys returns key ranges that cover every permission record that an entry may change. They may cover
// other keys too.
func changedPermissionKeys(data []byte) (keys []state.KeyRange) {
	entry, err := command.Decode(data, command.NewestVersion)
	if err != nil || entry.Restores() {
		return []state.KeyRange{{End: []byte{0xFF}}}
	}
	for _, c := range entry.GetCommands() {
		for _, w := range c.GetTransaction().GetWrites() {
			if r := w.GetDeleteRange(); r != nil {
				keys = append(keys, state.KeyRange{Start: r.GetStart(), End: r.GetEnd()})
			}
			for _, key := range [][]byte{w.GetPut().GetKey(), w.GetDelete()} {
				if len(key) > 0 && state.AffectsPermissions(key) {
					keys = append(keys, onlyKey(key))
				}
			}
		}
	}
	return keys
}

func onlyKey(key []byte) state.KeyRange {
	return state.KeyRange{Start: key, End: append(slices.Clip(key), 0)}
}

// check returns an error while entries are still unsettled. The entries are settled once the state machine has reached the last
// unsettled index. They are also settled once it has applied an entry of a later term, because no entry of an earlier term can
// follow that entry.
func (u *unsettled) check() error {
	index, term := u.machine.Applied()
	if (index >= u.index || term > u.term) && (!u.blank || u.progress.done.Load()) {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrUnavailable, ErrUnsettled)
}

// PermissionsView returns this node's state for authentication and authorization. It asks no other node. After a crash, the last log entries
// may be unsettled: the node does not know yet whether they are committed. If such an entry changes a permission record, reading that record
// fails. For example, if an unsettled entry revokes an API key, that key is refused, while other keys work. The caller closes the view.
func (n *Node) PermissionsView() (*state.View, error) {
	refusal := n.unsettled.check() // check first, so that the view is at least as new as the check
	view, err := n.machine.View()
	if err != nil || refusal == nil {
		return view, err
	}
	// The new view has no PermissionsVersion, so nothing is cached from it.
	guarded := state.NewView(&guardedReader{view, n.unsettled.permissionKeys, refusal}, view.Index, view.TimeMs, view.Close)
	guarded.Calendar = view.Calendar
	guarded.CommandVersion = view.CommandVersion
	guarded.History.Continued = view.History.Continued
	return guarded, nil
}

// guardedReader refuses to read some keys.
type guardedReader struct {
	reader  state.Reader
	refused []state.KeyRange
	refusal error
}

// Get implements state.Reader.
func (g *guardedReader) Get(key []byte) (state.Value, bool, error) {
	if g.refuses(onlyKey(key)) {
		return state.Value{}, false, g.refusal
	}
	return g.reader.Get(key)
}

// Scan implements state.Reader.
func (g *guardedReader) Scan(keys state.KeyRange, visit func([]byte, state.Value) bool) error {
	if g.refuses(keys) {
		return g.refusal
	}
	return g.reader.Scan(keys, visit)
}

func (g *guardedReader) refuses(keys state.KeyRange) bool {
	return slices.ContainsFunc(g.refused, func(r state.KeyRange) bool {
		return bytes.Compare(r.Start, keys.End) < 0 && bytes.Compare(keys.Start, r.End) < 0
	})
}
