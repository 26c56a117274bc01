package restore

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/parallel"
)

const (
	// parallelChecks is how many metadata files are checked at once.
	parallelChecks = 16
	// pageSize is how many tables are read from the state at a time.
	pageSize = 2048
	// maxListed bounds the listed missing files; all are counted.
	maxListed = 1000
	// maxFailures is how many checks in a row may fail before the rest is skipped.
	maxFailures = 64
)

// checkedFile is the metadata file of a table or a view.
type checkedFile struct {
	*state.MissingFile
	missing bool
	err     error
}

// entries are the tables or the views of the state.
type entries struct {
	space  state.Space
	view   bool
	nameOf func(key []byte) (warehouse string, namespace []string, name string, err error)
	record interface {
		proto.Message
		GetMetadataLocation() string
	}
}

// checkFiles checks that the metadata file of every table and view exists, and records
// the missing ones: they were deleted after the restored point. The restore succeeds all
// the same.
func (r *Restorer) checkFiles(ctx context.Context, rec *record) error {
	failures := 0 // in a row
	for _, e := range []entries{
		{space: state.SpaceTable, nameOf: state.TableName, record: &state.Table{}},
		{space: state.SpaceView, nameOf: state.ViewName, record: &state.ViewEntry{}, view: true},
	} {
		rest := state.SpaceRange(e.space)
		for bytes.Compare(rest.Start, rest.End) < 0 {
			page, next, err := r.readPage(e, rest)
			if err != nil {
				return err
			}
			if len(page) == 0 {
				break
			}
			rest.Start = next
			if failures < maxFailures {
				if err := parallel.Each(ctx, parallel.AtOnce(parallelChecks), page, r.check); err != nil {
					return err
				}
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			var now int
			if err := rec.update(ctx, step{}, func(s *state.Restore) { now = addChecked(s, page, failures) }); err != nil {
				return err
			}
			failures = now
		}
	}
	return nil
}

// addChecked adds checked files to the record. It returns how many checks in a row have
// failed so far.
func addChecked(s *state.Restore, page []*checkedFile, failures int) int {
	if failures >= maxFailures {
		s.Unchecked += uint64(len(page))
		return failures
	}
	for _, f := range page {
		if f.err != nil {
			failures++
			s.Unchecked++
			s.UncheckedReason = f.err.Error()
			continue
		}
		failures = 0
		s.Checked++
		if f.missing {
			s.MissingCount++
			if len(s.Missing) < maxListed {
				s.Missing = append(s.Missing, f.MissingFile)
			}
		}
	}
	return failures
}

// readPage reads the first entries of a range. next is the start of the next page.
func (r *Restorer) readPage(e entries, in state.KeyRange) (page []*checkedFile, next []byte, err error) {
	v, err := r.opts.Ledger.Local()
	if err != nil {
		return nil, nil, err
	}
	defer v.Close()
	var failed error
	err = v.Scan(in, func(key []byte, value state.Value) bool {
		f := &checkedFile{MissingFile: &state.MissingFile{View: e.view}}
		if failed = state.Decode(value, e.record); failed == nil {
			f.MetadataLocation = e.record.GetMetadataLocation()
			f.Warehouse, f.Namespace, f.Name, failed = e.nameOf(key)
		}
		if failed != nil {
			failed = fmt.Errorf("key %x: %w", key, failed)
			return false
		}
		page = append(page, f)
		next = append(bytes.Clone(key), 0)
		return len(page) < pageSize
	})
	return page, next, errors.Join(err, failed)
}

// check records in a file whether it is missing, or why that is unknown.
func (r *Restorer) check(ctx context.Context, _ int, f *checkedFile) error {
	exists, err := r.opts.Exists(ctx, f.GetWarehouse(), f.GetMetadataLocation())
	f.missing, f.err = err == nil && !exists, err
	return nil
}
