package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/tasks"
)

const (
	// maxDefects bounds the files in a FileReport.
	maxDefects = 20
	// pastSearchTime limits the check of a table's older snapshots, and the search for an intact state.
	pastSearchTime = time.Minute
	// recordTime is the timeout for storing the result of a check in the replicated log. With this timeout, a check also completes when there is
	// no leader.
	recordTime = 5 * time.Second
)

// FileReport is the result of a check of a table's files.
type FileReport struct {
	// Defects lists the first defects found in the current metadata file and in the heads of branches and tags. More is true if there are others.
	Defects []reach.Defect
	More    bool
	// Refs are the damaged branches and tags.
	Refs []string
	// Intact is the table's newest earlier state without defects. It is nil if the heads of all branches and tags are intact, or if
	// there is no such state.
	Intact *catalog.EarlierState
	// Misplaced is nil unless some rows are in the wrong partition.
	Misplaced *MisplacedRows
	// Warnings are about older snapshots, misplaced rows, and checks that were left out.
	Warnings []string
}

// VerifyFiles checks that the store has the files of a table. It records whether the table is damaged, for the cluster's status. The parameter
// compared is optional. It holds the result of Catalog.VerifyTable, which compares the table's metadata with the metadata file.
func (s *Schedule) VerifyFiles(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier, compared *metadata.Verification) (*FileReport, error) {
	report := &FileReport{}
	warn := func(format string, args ...any) {
		report.Warnings = append(report.Warnings, fmt.Sprintf(format, args...))
	}
	return report, readIn(ctx, s.Ledger, s.Catalog, read, warehouse, func(tx *catalog.Tx) error {
		table, err := tx.Table(id)
		if err != nil {
			return err
		}
		c, err := checkFiles(ctx, tx, table, maxDefects+1)
		if err != nil {
			return err
		}
		if compared != nil && compared.Corrupt && compared.Revision == table.Revision {
			c.addInvalidMetadata()
		}
		report.Defects, report.More = c.defects[:min(len(c.defects), maxDefects)], len(c.defects) > maxDefects
		if err := c.record(ctx, s.Ledger); err != nil {
			warn("cluster status does not show this result: %s", ledger.MessageOf(err))
		}
		if c.meta.UsesEncryption() {
			warn("the files were not checked: %s", c.meta.EncryptionReason())
		} else if c.Unchecked != "" {
			warn("files outside of the table's own directories were not checked, such as %s", c.Unchecked)
		}
		c.addMisplaced(ctx, report)
		ctx, cancel := context.WithTimeout(ctx, pastSearchTime)
		defer cancel()
		if c.headsDamaged {
			if report.Refs, err = c.damagedRefs(ctx); err == nil {
				report.Intact, err = c.newestIntact(ctx)
			}
			if err != nil {
				warn("the search for an intact state did not finish: %v", err)
			}
		} else if old, err := c.olderDefects(ctx); err != nil {
			warn("not all older snapshots were checked: %v", err)
		} else if len(old) > 0 {
			warn("time travel to an older snapshot fails: %s", old[0])
		}
		return nil
	})
}

// fileCheck is a check of a table's files in one state.
type fileCheck struct {
	*reach.Checker
	tx      *catalog.Tx
	table   *catalog.StoredTable
	meta    *iceberg.Table
	defects []reach.Defect
	// headsDamaged is true if the head of a branch or tag has a defect. A missing metadata file alone does not set it.
	headsDamaged bool
}

// checkFiles checks a table's current metadata file, and the heads of its branches and tags. It stops checking the heads once it
// has found limit defects.
func checkFiles(ctx context.Context, tx *catalog.Tx, table *catalog.StoredTable, limit int) (*fileCheck, error) {
	t, err := tx.Metadata(table)
	if err != nil {
		return nil, err
	}
	folders, err := tx.Folders.Of(table.Record, t.Paths())
	if err != nil {
		return nil, err
	}
	store, err := tx.Store(ctx)
	if err != nil {
		return nil, err
	}
	source, borrowed, err := tx.SourceStore(ctx, table.Record)
	if err != nil {
		return nil, err
	}
	checker := reach.NewChecker(cloneFinder{store, source, borrowed}, folders.Own().Locations(), folders.Locations())
	checker.Borrowed = borrowed
	c := &fileCheck{Checker: checker, tx: tx, table: table, meta: t}
	exists, err := store.Exists(ctx, table.Record.MetadataLocation)
	if err == nil && !t.UsesEncryption() {
		c.defects, err = c.Defects(ctx, t.Heads(), limit)
	}
	if err != nil {
		return nil, metadata.StoreFailed(err, "The files of the table can't be checked")
	}
	c.headsDamaged = len(c.defects) > 0
	if !exists {
		c.defects = append(c.defects, reach.Defect{Location: table.Record.MetadataLocation, Problem: reach.IsMissing})
		return c, nil
	}
	if err := c.rereadMetadata(ctx, store); err != nil {
		return nil, err
	}
	return c, nil
}

// rereadMetadata parses the metadata file if the table is recorded as damaged. An invalid file still exists, so a check of its existence
// alone would clear the record. A healthy table is spared this read.
func (c *fileCheck) rereadMetadata(ctx context.Context, store reach.Store) error {
	recorded, _, err := c.tx.View.TableProblem(state.ProblemDamaged, c.table.Record.Id)
	if err != nil || recorded.Damage == "" {
		return err
	}
	_, err = reach.ReadMetadata(ctx, store, c.table.Record.MetadataLocation)
	if _, isInvalid := errors.AsType[*reach.Damage](err); isInvalid {
		c.addInvalidMetadata()
		return nil
	}
	if err != nil {
		return metadata.StoreFailed(err, "The files of the table can't be checked")
	}
	return nil
}

// addInvalidMetadata adds the current metadata file to the defects, unless it is already listed.
func (c *fileCheck) addInvalidMetadata() {
	defect := reach.Defect{Location: c.table.Record.MetadataLocation, Problem: "is no valid metadata file"}
	if !slices.Contains(c.defects, defect) {
		c.defects = append(c.defects, defect)
	}
}

// olderDefects returns the first defect of any snapshot.
func (c *fileCheck) olderDefects(ctx context.Context) ([]reach.Defect, error) {
	if c.meta.UsesEncryption() {
		return nil, nil
	}
	var all []iceberg.Snapshot
	for s, err := range c.meta.AllSnapshots() {
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return c.Defects(ctx, all, 1)
}

func (c *fileCheck) damagedRefs(ctx context.Context) (names []string, _ error) {
	for name, ref := range c.meta.Refs() {
		head, _ := c.meta.Snapshot(ref.SnapshotID)
		switch found, err := c.Defects(ctx, []iceberg.Snapshot{head}, 1); {
		case err != nil:
			return nil, err
		case len(found) > 0:
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

func (c *fileCheck) newestIntact(ctx context.Context) (*catalog.EarlierState, error) {
	return c.tx.NewestState(ctx, c.table, func(heads []iceberg.Snapshot) (bool, error) {
		found, err := c.Defects(ctx, heads, 1)
		return len(found) == 0, err
	})
}

// record stores whether the table is damaged, unless another check has changed the stored result since this check began.
func (c *fileCheck) record(ctx context.Context, l *ledger.Ledger) error {
	next := &state.TableProblem{Name: &state.KnownName{Warehouse: c.tx.Warehouse.Name, Path: c.table.Name.Path()}}
	if len(c.defects) > 0 {
		next.Damage = tasks.Shorten(c.defects[0].String(), maxMessageBytes)
	}
	recorded, revision, err := c.tx.View.TableProblem(state.ProblemDamaged, c.table.Record.Id)
	if err != nil || recorded.Damage == next.Damage {
		return err
	}
	p, key := &ledger.Plan{View: c.tx.View}, state.TableProblemKey(state.ProblemDamaged, c.table.Record.Id)
	p.Require(command.KeyUnchanged(key, revision))
	if next.Damage == "" {
		p.Write(command.DeleteKey(key))
	} else if err := p.Put(key, next); err != nil {
		return err
	}
	return applyProblems(ctx, l, p)
}

// applyProblems proposes changes of TableProblem records. It ignores a conflict, because the conflicting writer has stored an equally recent
// result.
func applyProblems(ctx context.Context, l *ledger.Ledger, p *ledger.Plan) error {
	if len(p.Writes) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, recordTime)
	defer cancel()
	_, err := l.Apply(ctx, &command.Transaction{Preconditions: p.Preconditions, Writes: p.Writes})
	return err
}
