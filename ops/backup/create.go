package backup

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/base/background"
)

// Source writes the state as a snapshot stream; *fsm.Machine is one.
type Source interface {
	WriteSnapshot(w io.Writer) (fsm.Header, error)
}

// About describes where a snapshot comes from. It is stored in the snapshot's manifest.
type About struct {
	// Node is the id of the node that writes the snapshot. Version is the version of its binary.
	Node, Version string
	// Members are the nodes of the cluster.
	Members []Member
	// Predecessors are the clusters from which this one was recovered, the latest first.
	Predecessors []string
	// RestoredFrom is the cluster whose backup was last restored into this one.
	RestoredFrom string
}

// The phases of creating or verifying a snapshot.
const (
	// PhaseWriting streams the state to the store.
	PhaseWriting Phase = "writing"
	// PhaseChecking reads the uploaded snapshot back.
	PhaseChecking Phase = "checking"
	// PhaseRestoring restores the snapshot into a scratch state.
	PhaseRestoring Phase = "restoring"
)

// Progress is a callback for long operations on a snapshot. The parameter done is the number of bytes processed so far. The parameter total is
// the snapshot's size, or 0 if that is unknown. A Progress may be nil.
type Progress func(phase Phase, done, total int64)

func (w Progress) report(phase Phase, done, total int64) {
	if w != nil {
		w(phase, done, total)
	}
}

// writeBuffer is the size of the buffer that combines a stream's small writes. Without the buffer, throttling would pause after
// every small write.
const writeBuffer = 64 << 10

// Create streams the state to the store, reads the upload back to verify it, and then writes the manifest. It buffers only a few
// megabytes and pauses between blocks. A failed upload leaves no snapshot, and Prune removes any leftover object.
func (v *Repository) Create(ctx context.Context, from Source, about About, progress Progress) (*Manifest, error) {
	m := &Manifest{
		Format: manifestFormat, ID: newID(v.opts.Now()), ClusterID: v.opts.ClusterID, CreatedAt: v.opts.Now().UTC(),
		Node: about.Node, Version: about.Version, Members: about.Members, Predecessors: about.Predecessors, RestoredFrom: about.RestoredFrom,
		Compression: compressionZstd,
	}
	if v.opts.Keys != nil {
		m.Encryption = &Encryption{Method: methodAge, Recipients: v.opts.Keys.Recipients()}
	}
	m.Object = objectName(m.ID, m.Encryption != nil)
	if err := v.upload(ctx, m, from, progress); err != nil {
		return nil, err
	}
	if id := m.ClusterID; id != v.opts.ClusterID {
		m.ClusterID = v.opts.ClusterID // so that discard finds the object in this cluster's directory
		return nil, v.discard(ctx, m, fmt.Errorf("%w: the state belongs to %q, this store's directory to %s", ErrForeign, id, v.opts.ClusterID))
	}
	if err := v.Check(ctx, m, progress); err != nil {
		return nil, v.discard(ctx, m, fmt.Errorf("the uploaded backup failed its check: %w", err))
	}
	line, err := v.Mark(ctx)
	if err != nil {
		return nil, v.discard(ctx, m, err)
	}
	m.Line = line
	data, err := encodeManifest(m)
	if err != nil {
		return nil, err
	}
	if err := v.opts.Store.Put(ctx, v.manifestAt(m.ID), data); err != nil {
		// Put may have written the manifest despite the error, so keep the snapshot's object.
		return nil, err
	}
	v.cacheManifest(m)
	return m, nil
}

// upload writes the snapshot's object, and fills in m's header fields, size and hash.
func (v *Repository) upload(ctx context.Context, m *Manifest, from Source, progress Progress) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	out, in := io.Pipe()
	type outcome struct {
		header fsm.Header
		err    error
	}
	written := make(chan outcome, 1)
	go func() {
		header, err := v.write(ctx, in, from)
		_ = in.CloseWithError(err) // nil marks the end of the object; closing a pipe never fails
		written <- outcome{header, err}
	}()
	hash := sha256.New()
	body := &CountingReader{R: io.TeeReader(out, hash), Report: func(done int64) { progress.report(PhaseWriting, done, 0) }}
	size, err := v.opts.Store.Upload(ctx, v.objectAt(m), body)
	cancel(err)
	_ = out.CloseWithError(errors.Join(err, context.Canceled)) // stops the writer if it is still writing
	source := <-written
	switch {
	case source.err != nil && err == nil:
		return source.err
	case err != nil:
		return err
	}
	copyHeader(m, source.header)
	m.Bytes, m.SHA256 = size, hex.EncodeToString(hash.Sum(nil))
	return nil
}

// write writes the state to w, encrypted if there are keys.
func (v *Repository) write(ctx context.Context, w io.Writer, from Source) (header fsm.Header, err error) {
	defer background.Recover(v.opts.Logger, &err)
	buffer := bufio.NewWriterSize(w, writeBuffer)
	stream := io.Writer(buffer)
	end := buffer.Flush
	if v.opts.Keys != nil {
		sealed, err := v.opts.Keys.Encrypt(buffer)
		if err != nil {
			return header, err
		}
		stream = sealed
		end = func() error {
			if err := sealed.Close(); err != nil {
				return err
			}
			return buffer.Flush()
		}
	}
	if header, err = from.WriteSnapshot(v.pacedWriter(ctx, stream)); err != nil {
		return header, err
	}
	return header, end()
}

// discard deletes the object of an unusable snapshot. It returns the parameter why, combined with the deletion's error if the deletion fails.
func (v *Repository) discard(ctx context.Context, m *Manifest, why error) error {
	if err := v.opts.Store.DeleteMany(ctx, []string{v.objectAt(m)}); err != nil {
		return fmt.Errorf("%w (its object could not be removed: %w)", why, err)
	}
	return why
}
