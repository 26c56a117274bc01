package catalog

import (
	"bytes"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// A borrower is a table with files in the folders of another one, its lender. Package maintenance records these loans in both tables.

// BorrowerOf returns a table that uses files in the folders of a maintained one, with its present name, or nil. A dropped table
// counts while it can be undropped.
func BorrowerOf(v *state.View, lender *state.TableMaintenance) (*state.Borrower, Identifier, error) {
	for _, b := range lender.Borrowers {
		switch borrower, err := LocateTable(v, b.Name.GetWarehouse(), b.TableId, b.Name.GetPath()); {
		case err != nil:
			return nil, Identifier{}, err
		case borrower != nil:
			return b, borrower.Name, nil
		}
	}
	return nil, Identifier{}, nil
}

// inheritMaintenance gives a registered table the outside file and the loans of a predecessor with its UUID, and the loans
// of any table that it replaces. They mostly share their files, and a borrower's next run may come after its lender's.
func (p *plan) inheritMaintenance(name Identifier, predecessor, table *state.Table, replaces bool) error {
	old, revision, err := p.View.TableMaintenance(predecessor.Id)
	if err != nil {
		return ledger.Unreadable(err)
	}
	rec := &state.TableMaintenance{}
	if predecessor.Uuid == table.Uuid {
		rec.OutsideFile = old.OutsideFile
	}
	if replaces || predecessor.Uuid == table.Uuid {
		rec.Borrowers, rec.Lenders = old.Borrowers, old.Lenders
	}
	partners := slices.Clone(rec.Lenders)
	for _, b := range rec.Borrowers {
		partners = append(partners, b.TableId)
	}
	if len(partners) == 0 && rec.OutsideFile == "" {
		return nil
	}
	slices.SortFunc(partners, bytes.Compare)
	for _, id := range slices.CompactFunc(partners, bytes.Equal) {
		if err := p.succeedInLoans(id, name, predecessor.Id, table.Id, replaces); err != nil {
			return err
		}
	}
	p.Require(command.KeyUnchanged(state.MaintenanceKey(predecessor.Id), revision))
	return p.Put(state.MaintenanceKey(table.Id), rec)
}

// succeedInLoans adds a table's successor to the record of its borrower or lender, unless that one has ended. A dropped table stays
// in the record, because it can come back.
func (p *plan) succeedInLoans(partnerID []byte, name Identifier, oldID, newID []byte, replaces bool) error {
	partner, revision, err := p.View.TableMaintenance(partnerID)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if revision == 0 {
		return nil
	}
	isLender := func(id []byte) bool { return bytes.Equal(id, oldID) }
	isBorrower := func(b *state.Borrower) bool { return bytes.Equal(b.TableId, oldID) }
	if slices.ContainsFunc(partner.Lenders, isLender) {
		partner.Lenders = append(partner.Lenders, newID)
	}
	if n := slices.IndexFunc(partner.Borrowers, isBorrower); n >= 0 {
		known := &state.KnownName{Warehouse: p.wh.Name, Path: name.Path()}
		partner.Borrowers = append(partner.Borrowers, &state.Borrower{TableId: newID, Name: known, File: partner.Borrowers[n].File})
	}
	if replaces {
		partner.Lenders, partner.Borrowers = slices.DeleteFunc(partner.Lenders, isLender), slices.DeleteFunc(partner.Borrowers, isBorrower)
	}
	p.Require(command.KeyUnchanged(state.MaintenanceKey(partnerID), revision))
	return p.Put(state.MaintenanceKey(partnerID), partner)
}
