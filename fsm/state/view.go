// Package state defines the keys of the replicated state, and provides encoding and typed reads of their values.
package state

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/calendar"
)

// Value is a stored value.
type Value struct {
	// Data are the bytes from the proposer. They are valid until the view is closed.
	Data []byte
	// Revision is the revision of the transaction that wrote the value. The first transaction of a cluster has revision 1.
	Revision uint64
	// ExpiresMs is the steady time at which the value expires, or 0. Only Scan sets it.
	ExpiresMs uint64
	// Patch is true if Data is a patch created by MakePatch rather than a full value. Only rows of SpaceOldValue can be
	// patches.
	Patch bool
}

// Reader reads one fixed state. It skips expired values.
type Reader interface {
	// Get returns the value under key. ok is false if there is none.
	Get(key []byte) (v Value, ok bool, err error)
	// Scan calls fn for each key of the range in order until it returns false. Key and value are valid only during
	// the call.
	Scan(r KeyRange, fn func(key []byte, v Value) bool) error
}

// View is a fixed state and its position in the log.
type View struct {
	Reader
	// Index is the index of the last applied log entry.
	Index uint64
	// TimeMs is the replicated time at that entry, in milliseconds since the Unix epoch.
	TimeMs uint64
	// Calendar converts between TimeMs and steady time, which deadlines and expiry use. It also lists the gaps during
	// which delays are paused.
	Calendar calendar.Calendar
	// CommandVersion is the command version in use at that entry. All members of the cluster support it.
	CommandVersion uint32
	// PermissionsVersion is a counter that is local to this node. Two views of this node with the same value agree on
	// all records for which AffectsPermissions is true. 0 means unknown.
	PermissionsVersion uint64
	// Caches are this node's caches that are valid for this state. They may be unset.
	Caches Caches
	// Revision is the last revision that the view shows.
	Revision uint64
	// History describes which earlier states can be read. It is set from command.HistoryVersion on.
	History History

	present *View // set only in a view of the past; see At
	release func()
}

// Count returns the number of keys in a range. It stops when the context ends.
func (v *View) Count(ctx context.Context, r KeyRange) (n int, err error) {
	err = v.Scan(r, func([]byte, Value) bool { n++; return ctx.Err() == nil })
	return n, errors.Join(err, ctx.Err())
}

// NewView returns a view over a reader. Close calls release once.
func NewView(r Reader, index, timeMs uint64, release func()) *View {
	return &View{Reader: r, Index: index, TimeMs: timeMs, release: release}
}

// HasHistory reports whether the state has a record of the start of history. Without that record, it has no timeline.
func (v *View) HasHistory() bool { return v.History.OldestMs != 0 }

// Close releases the view's resources. It must be called exactly once.
func (v *View) Close() {
	if v.release != nil {
		v.release()
		v.release = nil
	}
}

func load(r Reader, key []byte, into proto.Message) (revision uint64, ok bool, err error) {
	v, ok, err := r.Get(key)
	if err != nil || !ok {
		return 0, false, err
	}
	if err := Decode(v, into); err != nil {
		return 0, false, fmt.Errorf("key %x: %w", key, err)
	}
	return v.Revision, true, nil
}

// Decode decodes a record from a stored value.
func Decode(v Value, into proto.Message) error {
	if err := proto.Unmarshal(v.Data, into); err != nil {
		return fmt.Errorf("state: unreadable record: %w", err)
	}
	return nil
}

// Encode encodes a record as a value.
func Encode(record proto.Message) ([]byte, error) {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(record)
	if err != nil {
		return nil, fmt.Errorf("state: encode record: %w", err)
	}
	return data, nil
}

// Cluster returns the cluster's identity.
func (v *View) Cluster() (*Cluster, bool, error) {
	rec := &Cluster{}
	_, ok, err := load(v, ClusterKey(), rec)
	return rec, ok, err
}

// Member returns the record of a node. Most nodes have no such record.
func (v *View) Member(id string) (*Member, bool, error) {
	rec := &Member{}
	_, ok, err := load(v, MemberKey(id), rec)
	return rec, ok, err
}

// Warehouse returns a warehouse by name, and its revision.
func (v *View) Warehouse(name string) (*Warehouse, uint64, bool, error) {
	rec := &Warehouse{}
	rev, ok, err := load(v, WarehouseKey(name), rec)
	return rec, rev, ok, err
}

// Namespace returns a namespace and its revision.
func (v *View) Namespace(warehouse string, path []string) (*Namespace, uint64, bool, error) {
	rec := &Namespace{}
	rev, ok, err := load(v, NamespaceKey(warehouse, path), rec)
	return rec, rev, ok, err
}

// Table returns a table's entry and its revision. The revision changes with every commit, so it identifies a version
// (generation) of the table.
func (v *View) Table(warehouse string, namespace []string, name string) (*Table, uint64, bool, error) {
	rec := &Table{}
	rev, ok, err := load(v, TableKey(warehouse, namespace, name), rec)
	return rec, rev, ok, err
}

// View returns a view's entry and its revision.
func (v *View) View(warehouse string, namespace []string, name string) (*ViewEntry, uint64, bool, error) {
	rec := &ViewEntry{}
	rev, ok, err := load(v, ViewKey(warehouse, namespace, name), rec)
	return rec, rev, ok, err
}

// APIKey returns the API key whose secret has this hash, and its revision.
func (v *View) APIKey(hash []byte) (*APIKey, uint64, bool, error) {
	rec := &APIKey{}
	rev, ok, err := load(v, APIKeyKey(hash), rec)
	return rec, rev, ok, err
}

// Task returns a background task and its revision.
func (v *View) Task(id []byte) (*Task, uint64, bool, error) {
	rec := &Task{}
	rev, ok, err := load(v, TaskKey(id), rec)
	return rec, rev, ok, err
}

// IdempotencyRecord returns the stored response to a principal's Idempotency-Key.
func (v *View) IdempotencyRecord(principal, key string) (*IdempotencyRecord, bool, error) {
	rec := &IdempotencyRecord{}
	_, ok, err := load(v, IdempotencyKey(principal, key), rec)
	return rec, ok, err
}

// IdempotencyPrincipals returns the principals that have idempotency records. It reads only one key per principal.
func (v *View) IdempotencyPrincipals() ([]string, error) {
	var principals []string
	remaining := SpaceRange(SpaceIdempotency)
	for {
		var first []byte
		err := v.Scan(remaining, func(key []byte, _ Value) bool {
			first = append(first, key...)
			return false
		})
		if err != nil || first == nil {
			return principals, err
		}
		principal, rest, err := cutName(first[1:])
		if err != nil {
			return nil, err
		}
		principals = append(principals, principal)
		remaining.Start = prefixRange(first[:len(first)-len(rest)]).End
	}
}

// Entry is a record and its key.
type Entry[P any] struct {
	Key                 []byte
	Revision, ExpiresMs uint64
	Record              P
}

// Record is a pointer to a record of type R.
type Record[R any] interface {
	*R
	proto.Message
}

// All returns the records of a range in the order of their keys, as in
//
//	for e, err := range state.All[state.Task](v, state.SpaceRange(state.SpaceTask)) {
//
// The iteration ends after an error.
func All[R any, P Record[R]](v *View, r KeyRange) iter.Seq2[Entry[P], error] {
	return func(yield func(Entry[P], error) bool) {
		more := true
		err := v.Scan(r, func(key []byte, value Value) bool {
			e := Entry[P]{Key: bytes.Clone(key), Revision: value.Revision, ExpiresMs: value.ExpiresMs, Record: new(R)}
			err := Decode(value, e.Record)
			if err != nil {
				err = fmt.Errorf("key %x: %w", key, err)
			}
			more = yield(e, err) && err == nil
			return more
		})
		if err != nil && more {
			yield(Entry[P]{}, err)
		}
	}
}

// Time converts a record's time in milliseconds since the Unix epoch. It returns the zero
// time for 0.
func Time(ms uint64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(ms)).UTC()
}

// Empty reports whether a range has no live value.
func (v *View) Empty(r KeyRange) (bool, error) {
	empty := true
	err := v.Scan(r, func([]byte, Value) bool {
		empty = false
		return false
	})
	return empty, err
}
