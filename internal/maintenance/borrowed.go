package maintenance

import (
	"bytes"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
)

// recordBorrowed plans the records of the tables in whose folders a table has files. If the files stand for all such ones,
// it also removes the table from the records of the others.
func (m *maintained) recordBorrowed(files []string, complete bool) error {
	examples := map[string]string{} // by the lender's id; "" ends the loan
	if complete {
		for _, id := range m.schedule.Lenders {
			examples[string(id)] = ""
		}
	}
	for _, file := range files {
		if canonical, err := storage.CanonicalObject(file); err != nil || canonical != file {
			continue
		}
		owners, err := m.tx.Folders.OwnersOf(file)
		if err != nil {
			return err
		}
		for _, id := range owners {
			if !bytes.Equal(id, m.id) {
				examples[string(id)] = file
			}
		}
	}
	lenders := len(m.schedule.Lenders)
	for _, id := range slices.Sorted(maps.Keys(examples)) {
		if err := m.recordLoan([]byte(id), examples[id]); err != nil {
			return err
		}
	}
	if m.tx.Nothing = len(m.tx.Writes) == 0 && len(m.schedule.Lenders) == lenders; m.tx.Nothing {
		return nil
	}
	return m.save(m.tx.Plan, m.schedule.DueMs)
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

// describeBorrower names a table that has files in the table's folders. A dropped one counts while it can be undropped.
func (m *maintained) describeBorrower(out *worker.Table) error {
	for _, b := range m.schedule.Borrowers {
		borrower, err := catalog.LocateTable(m.tx.View, b.Name.GetWarehouse(), b.TableId, b.Name.GetPath())
		if err != nil {
			return err
		}
		if borrower != nil {
			out.Borrower, out.BorrowedFile = borrower.Name.String(), b.File
			return nil
		}
	}
	return nil
}
