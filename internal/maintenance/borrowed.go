package maintenance

import (
	"bytes"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// recordBorrowed plans the records of the tables in whose folders a table has files. If the files stand for all such ones,
// it also removes the table from the records of the others.
func (m *maintained) recordBorrowed(files []string, complete bool) error {
	examples := map[string]string{} // by the lender's id; "" ends the loan
	ownerless := false
	for _, file := range files {
		if canonical, err := storage.CanonicalObject(file); err != nil || canonical != file {
			continue
		}
		owners, err := m.tx.Folders.OwnersOf(file)
		if err != nil {
			return err
		}
		dropped, err := folders.WaitingAbove(m.tx.View, file)
		if err != nil {
			return err
		}
		ownerless = ownerless || len(owners)+len(dropped) == 0
		for _, id := range append(owners, dropped...) {
			if !bytes.Equal(id, m.id) {
				examples[string(id)] = file
			}
		}
	}
	for _, id := range m.schedule.Lenders {
		if !complete || examples[string(id)] != "" {
			continue
		}
		// A dropped lender owns no folder, but can come back. Any file without an owner may be one of its files.
		switch dropped, err := m.isDroppedLender(id); {
		case err != nil:
			return err
		case !dropped || !ownerless:
			examples[string(id)] = ""
		}
	}
	lenders := len(m.schedule.Lenders)
	for _, id := range slices.Sorted(maps.Keys(examples)) {
		if err := m.recordLoan([]byte(id), examples[id]); err != nil {
			return err
		}
	}
	isFirst := m.schedule.OutsideFile == "" && len(files) > 0
	if isFirst {
		m.schedule.OutsideFile = tasks.Shorten(files[0], maxMessageBytes)
	}
	if m.tx.Nothing = !isFirst && len(m.tx.Writes) == 0 && len(m.schedule.Lenders) == lenders; m.tx.Nothing {
		return nil
	}
	return m.save(m.tx.Plan, m.schedule.DueMs)
}

// isDroppedLender reports whether a lender still has the record of its loan to this table, but no longer owns the file in it.
func (m *maintained) isDroppedLender(id []byte) (bool, error) {
	lender, err := readScheduled(m.tx.View, id)
	if err != nil {
		return false, err
	}
	for _, b := range lender.schedule.Borrowers {
		if bytes.Equal(b.TableId, m.id) {
			owners, err := m.tx.Folders.OwnersOf(b.File)
			return len(owners) == 0, err
		}
	}
	return false, nil
}

// recordLoan plans that the table is a borrower of another one, or with an empty example that it is none.
func (m *maintained) recordLoan(lenderID []byte, example string) error {
	lender, err := readScheduled(m.tx.View, lenderID)
	if err != nil {
		return err
	}
	isLender := func(id []byte) bool { return bytes.Equal(id, lenderID) }
	isThis := func(b *state.Borrower) bool { return bytes.Equal(b.TableId, m.id) }
	if example != "" && slices.ContainsFunc(lender.schedule.Borrowers, isThis) {
		return nil
	}
	m.schedule.Lenders = slices.DeleteFunc(m.schedule.Lenders, isLender)
	lender.schedule.Borrowers = slices.DeleteFunc(lender.schedule.Borrowers, isThis)
	switch {
	case example != "":
		name := &state.KnownName{Warehouse: m.tx.Warehouse.Name, Path: m.Name.Path()}
		m.schedule.Lenders = append(m.schedule.Lenders, lenderID)
		lender.schedule.Borrowers = append(lender.schedule.Borrowers, &state.Borrower{TableId: m.id, Name: name, File: example})
	case lender.revision == 0: // The lender has ended.
		return nil
	}
	return lender.save(m.tx.Plan, lender.schedule.DueMs)
}

// borrowedFile returns a file in the table's folders that another table uses, or "". The log gets the name of that table.
func (r *run) borrowedFile(m *maintained) (string, error) {
	b, name, err := catalog.BorrowerOf(m.tx.View, m.schedule)
	if b != nil && !r.loggedBorrower {
		r.loggedBorrower = true
		r.attempt.Logger.Warn("another table uses files of the maintained table", "file", b.File, "other_warehouse", b.Name.GetWarehouse(), "other_table", name.String())
	}
	return b.GetFile(), err
}

// requireNoBorrower repeats the worker's check before a deletion, because an older worker lacks it. The other parts delete only their own new files.
func (r *run) requireNoBorrower(m *maintained) error {
	if part := r.order.Parts[0]; part != worker.Expire && part != worker.Orphans {
		return nil
	}
	file, err := r.borrowedFile(m)
	if doubt := r.order.RequireNoBorrower(file); doubt != nil {
		return skip("%v", doubt)
	}
	return err
}
