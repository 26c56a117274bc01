package catalog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/base/pipeline"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

const (
	// copyBytesAtOnce limits the manifests that one request copies at once. Each counts with at least minCopyBytes.
	copyBytesAtOnce, minCopyBytes = 16 << 20, 512 << 10
	// maxCopyBytes limits one manifest or manifest list.
	maxCopyBytes = 256 << 20
	// discardTimeout limits the deletion of the copies after a refusal.
	discardTimeout = 30 * time.Second
)

// manifestCopy copies the manifests of a snapshot into the directory of a clone. The clone can't share them, because its warehouse's store
// does not reach the source's directories.
type manifestCopy struct {
	source *cloneSource
	// target is nil in a dry run, which only reads.
	target    metadata.Store
	directory string

	// oversized is held during the copy of a manifest that is larger than its list says.
	oversized sync.Mutex
	mu        sync.Mutex
	written   []string
}

// snapshot returns the clone's snapshot, or nil if it has none.
func (m *manifestCopy) snapshot() *iceberg.Snapshot {
	if m.source.snapshot == nil {
		return nil
	}
	s := *m.source.snapshot
	s.ManifestList = fmt.Sprintf("%s/snap-%d-clone.avro", m.directory, s.ID)
	return &s
}

// hasSameFiles reports whether two attempts at one request read and write the same files.
func (m *manifestCopy) hasSameFiles(other *manifestCopy) bool {
	a, b := m.source, other.source
	hasSameList := a.snapshot == nil || a.snapshot.ManifestList == b.snapshot.ManifestList
	return hasSameList && m.directory == other.directory && slices.Equal(a.record.Directories, b.record.Directories)
}

// run copies the manifests unchanged, and writes a list of the copies.
func (m *manifestCopy) run(ctx context.Context) error {
	s := m.snapshot()
	if s == nil {
		return nil
	}
	list, err := m.readList(ctx)
	if err != nil {
		return err
	}
	if err := m.copyAll(ctx, list); err != nil {
		return err
	}
	header := manifest.ListHeader{
		Version: m.source.table.FormatVersion(), SnapshotID: s.ID, ParentID: -1, SequenceNumber: s.SequenceNumber, FirstRowID: s.RowIDsFrom(),
	}
	if s.FirstRowID == nil { // The snapshot is older than the upgrade to format 3, and the next commit assigns its row ids.
		header.Version = min(header.Version, 2)
	}
	body, assignedRowIDs, err := manifest.ListOf(header, list)
	if err == nil && assignedRowIDs > 0 {
		err = errors.New("a manifest has no first row id")
	}
	if err != nil {
		return m.refuseFile(m.source.snapshot.ManifestList, err)
	}
	return m.put(ctx, s.ManifestList, body)
}

func (m *manifestCopy) readList(ctx context.Context) ([]manifest.Listed, error) {
	location := m.source.snapshot.ManifestList
	if location == "" {
		return nil, cannotClone(m.source.id, "its snapshot has no manifest list. Commit to the table once, and try again")
	}
	body, err := m.get(ctx, location, maxCopyBytes)
	if err != nil {
		return nil, err
	}
	list, err := manifest.ReadListed(bytes.NewReader(body))
	if err != nil {
		return nil, m.refuseFile(location, err)
	}
	return list, nil
}

// copyAll copies the manifests of a list, and changes its entries to the copies.
func (m *manifestCopy) copyAll(ctx context.Context, list []manifest.Listed) error {
	sizes, total := make([]int64, len(list)), int64(0)
	for i := range list {
		sizes[i] = min(max(list[i].Length, minCopyBytes), maxCopyBytes)
		total += sizes[i]
	}
	if err := budget.Of(ctx).Grow(min(total, copyBytesAtOnce)); err != nil {
		return ledger.Refuse(ledger.KindBusy, "Too many large requests are under way: %v", err)
	}
	// The calls ignore the pipeline's context. A canceled write could still appear after the copies were discarded.
	copies := pipeline.NewReadAhead(ctx, len(list), copyBytesAtOnce, func(i int) int64 { return sizes[i] }, func(_ context.Context, i int) (struct{}, error) {
		return struct{}{}, m.copyOne(ctx, &list[i], sizes[i], fmt.Sprintf("%s/clone-m%d.avro", m.directory, i))
	})
	defer copies.Stop()
	for i := range list {
		if _, err := copies.Get(i); err != nil {
			return err
		}
	}
	return nil
}

func (m *manifestCopy) copyOne(ctx context.Context, l *manifest.Listed, expectedBytes int64, to string) error {
	body, err := m.get(ctx, l.Path, expectedBytes)
	if errors.Is(err, storage.ErrTooLarge) {
		m.oversized.Lock()
		defer m.oversized.Unlock()
		body, err = m.get(ctx, l.Path, maxCopyBytes)
	}
	if err != nil {
		return err
	}
	if err := m.checkEntries(l, body); err != nil {
		return err
	}
	l.Path, l.Length = to, int64(len(body))
	return m.put(ctx, to, body)
}

// checkEntries refuses a manifest that is damaged, or that lists a file which the clone's clients could not read.
func (m *manifestCopy) checkEntries(l *manifest.Listed, body []byte) error {
	entries := int64(0)
	for entry, err := range manifest.ReadEntries(bytes.NewReader(body)) {
		if err != nil {
			return m.refuseFile(l.Path, err)
		}
		entries++
		if entry.Removed {
			continue
		}
		if _, err := m.confine(entry.Path); err != nil {
			return err
		}
	}
	if entries < l.Files() { // Avro does not detect a file that was truncated between two blocks.
		return m.refuseFile(l.Path, fmt.Errorf("it has %d of its %d entries", entries, l.Files()))
	}
	return nil
}

// confine returns the canonical location of a file. It refuses one outside of the source's own directories, because a writer of the source
// chooses these paths, and could name the files of any table.
func (m *manifestCopy) confine(location string) (string, error) {
	spelled := location
	if strings.HasPrefix(location, "/") { // Clients accept local paths without a scheme.
		spelled = storepath.SchemeFile + "://" + location
	}
	file, err := storepath.CanonicalObject(spelled)
	if err == nil && slices.ContainsFunc(m.source.record.Directories, func(d string) bool { return strings.HasPrefix(file, d+"/") }) {
		return file, nil
	}
	return "", cannotClone(m.source.id, "its file %q is outside of its own directories, or in one that it shares with another table. "+
		"Add the directory to the table with floeberg table folders, or rewrite the table's files", usertext.Excerpt(location))
}

func (m *manifestCopy) get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	file, err := m.confine(location)
	if err != nil {
		return nil, err
	}
	switch body, err := m.source.store.Get(ctx, file, maxBytes); {
	case storage.IsMissing(err):
		return nil, cannotClone(m.source.id, "its file %q is missing. If the snapshot has just expired, try again; otherwise run floeberg table verify", location)
	case err != nil:
		return nil, metadata.StoreFailed(err, "A manifest of the source can't be read")
	default:
		return body, nil
	}
}

func (m *manifestCopy) refuseFile(location string, cause error) error {
	return cannotClone(m.source.id, "its file %q can't be copied (%v). Check the table with floeberg table verify, or rewrite its manifests", location, cause)
}

func (m *manifestCopy) put(ctx context.Context, location string, body []byte) error {
	if m.target == nil {
		return nil
	}
	m.mu.Lock()
	m.written = append(m.written, location) // A failed write may leave the file too.
	m.mu.Unlock()
	if err := m.target.Put(ctx, location, body); err != nil {
		return metadata.StoreFailed(err, "A manifest of the clone can't be written")
	}
	return nil
}

// discard deletes the copies, even if the request has ended. They may be too many for the queue of metadata.Files.Discard.
func (m *manifestCopy) discard(ctx context.Context, logger *slog.Logger) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), discardTimeout)
	defer cancel()
	if err := parallel.All(ctx, parallel.AtOnce(pipeline.CallsAtOnce), m.written, m.target.Delete); err != nil {
		logger.Warn("failed to delete the manifests of a refused clone; delete the directory by hand", "location", m.directory, "error", err)
	}
}
