package fsm

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/floeberg/floeberg/fsm/state"
)

// restoreTableBytes is the size of the SSTables that a restore builds. A restore writes one SSTable at a time, and
// holds only one block in memory.
const restoreTableBytes = 64 << 20

// Restore replaces the whole state with the state in a snapshot stream. It builds the new state beside the old one, checks the
// new state, and switches atomically. An error or a crash at any point leaves the old state. Views of the old state stay
// readable. If the current state already includes all of the snapshot's entries, Restore does nothing.
func (m *Machine) Restore(stream io.ReadCloser) (err error) {
	defer func() { err = errors.Join(err, stream.Close()) }()
	m.applying.Lock()
	defer m.applying.Unlock()
	if err := m.Failure(); err != nil {
		return err
	}
	old, err := m.acquire()
	if err != nil {
		return err
	}
	defer old.release()

	const readAhead = 1 << 20
	in := bufio.NewReaderSize(stream, readAhead)
	header, err := ReadHeader(in)
	if err != nil {
		return err
	}
	if err := m.checkOrigin(header); err != nil {
		return err
	}
	if m.includes(header) {
		m.opts.Logger.Info("snapshot skipped: the state already includes it", "index", header.Index, "term", header.Term)
		return nil
	}
	name, err := m.folder.newState(old.name)
	if err != nil {
		return err
	}
	next, pos, err := m.buildStore(name, header, in)
	if err != nil {
		err = errors.Join(err, m.folder.remove(name))
		if errors.Is(err, ErrNewerCommands) {
			// Halt, because raft would otherwise retry the same snapshot forever.
			m.halt(err)
		}
		return err
	}
	if err := m.folder.setCurrent(name); err != nil {
		// CURRENT may or may not have changed on disk. Keep the new state's directory, so that a restart finds a complete state
		// in either case.
		next.release()
		m.halt(err)
		return err
	}
	m.replaceStore(old, next, pos)
	m.opts.Logger.Info("state restored", "index", pos.index, "term", pos.term, "revision", pos.revision)
	return nil
}

// checkOrigin returns an error for a snapshot of another cluster.
func (m *Machine) checkOrigin(h Header) error {
	current, err := m.pinState()
	if err != nil {
		return err
	}
	defer current.release()
	own, err := current.header()
	if err != nil {
		return err
	}
	if own.ClusterID != "" && h.ClusterID != "" && own.ClusterID != h.ClusterID {
		return fmt.Errorf("%w: it belongs to %s, this node to %s", ErrForeignSnapshot, h.ClusterID, own.ClusterID)
	}
	return nil
}

// includes reports whether the state already contains all entries of a snapshot. Raft can deliver a snapshot late or twice. Restoring such a
// snapshot would roll the state back. Reads would then see old data until the next commit makes raft reapply the later entries.
func (m *Machine) includes(h Header) bool {
	sum, _, ok := m.ChecksumAt(h.Index)
	return h.Index > 0 && ok && sum == h.Checksum
}

// buildStore creates a store from a snapshot stream whose header has already been read.
func (m *Machine) buildStore(name string, header Header, in io.Reader) (_ *store, pos appliedState, err error) {
	next, err := m.openStore(name)
	if err != nil {
		return nil, pos, err
	}
	defer func() {
		if err != nil {
			next.release()
		}
	}()
	tables := newTableWriter(m.opts.FS, m.opts.FS.PathJoin(m.opts.Dir, name), next.db.TableFormat(), m.engineOptions())
	// The position row sorts before all other rows, so write it first and ingest it atomically with them.
	start := position{index: header.Index, term: header.Term, sum: sumFromBytes(header.Checksum)}
	err = tables.row(positionKey, start.append(nil))
	if err != nil {
		return nil, pos, errors.Join(err, tables.finish())
	}
	if err := readRows(in, header, tables.row); err != nil {
		return nil, pos, errors.Join(err, tables.finish())
	}
	if err := tables.finish(); err != nil {
		return nil, pos, err
	}
	if err := next.db.Ingest(context.Background(), tables.paths); err != nil {
		return nil, pos, fmt.Errorf("fsm: ingest restored tables: %w", err)
	}
	pos, err = readAppliedState(next.db)
	if err != nil {
		return nil, pos, err
	}
	if pos.position != start || pos.replicatedMs() != header.TimeMs || pos.revision != header.Revision {
		return nil, pos, fmt.Errorf("%w: its rows don't match its header", ErrBadSnapshot)
	}
	return next, pos, m.checkVersion(pos)
}

// replaceStore replaces the old store by a restored one.
func (m *Machine) replaceStore(old, next *store, pos appliedState) {
	pos.at, pos.permissionsVersion = m.opts.Now(), max(m.pos.Load().permissionsVersion, pos.permissionsVersion)+1
	pos.caches = state.NewCaches()
	old.closed = func(err error) {
		if err == nil {
			err = m.folder.remove(old.name)
		}
		if err != nil {
			// Only log the error, because the next start removes the old state directory.
			m.opts.Logger.Warn("removing the old state failed; the next start retries", "folder", old.name, "error", err)
		}
	}
	m.current.Lock()
	m.commits.Add(1)
	m.store = next
	m.pos.Store(&pos)
	m.commits.Add(1)
	m.current.Unlock()
	m.stopSharing()
	m.nextExpiry = 0
	m.history.add(pos.position)
	m.waiters.wake(pos.index)
	// Release the machine's reference. The caller still holds its own reference.
	old.release()
	m.opts.Restored()
}

// tableWriter writes sorted rows into SSTables that the storage engine can ingest.
type tableWriter struct {
	fs     vfs.FS
	dir    string
	format sstable.TableFormat
	opts   *pebble.Options
	paths  []string
	table  *sstable.Writer
}

func newTableWriter(fs vfs.FS, dir string, format sstable.TableFormat, opts *pebble.Options) *tableWriter {
	opts.EnsureDefaults()
	return &tableWriter{fs: fs, dir: dir, format: format, opts: opts}
}

func (t *tableWriter) row(key, value []byte) error {
	if t.table == nil {
		if err := t.begin(); err != nil {
			return err
		}
	}
	if err := t.table.Set(key, value); err != nil {
		return fmt.Errorf("fsm: write restored table: %w", err)
	}
	if t.table.Raw().EstimatedSize() < restoreTableBytes {
		return nil
	}
	return t.finish()
}

func (t *tableWriter) begin() error {
	path := t.fs.PathJoin(t.dir, fmt.Sprintf("restore-%06d.table", len(t.paths)))
	file, err := t.fs.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("fsm: write restored table: %w", err)
	}
	// Ingested tables go to the lowest level.
	const level = 6
	t.table = sstable.NewWriter(objstorageprovider.NewFileWritable(file), t.opts.MakeWriterOptions(level, t.format))
	t.paths = append(t.paths, path)
	return nil
}

// finish closes and syncs the current table.
func (t *tableWriter) finish() error {
	if t.table == nil {
		return nil
	}
	table := t.table
	t.table = nil
	if err := table.Close(); err != nil {
		return fmt.Errorf("fsm: write restored table: %w", err)
	}
	return nil
}
