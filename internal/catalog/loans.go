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

// inheritLoans gives a table the loans of the one that it replaces. They mostly share their files, and a borrower's next run
// may come after its lender's.
func (p *plan) inheritLoans(name Identifier, oldID, newID []byte) error {
	old, revision, err := p.View.TableMaintenance(oldID)
	if err != nil {
		return ledger.Unreadable(err)
	}
	partners := slices.Clone(old.Lenders)
	for _, b := range old.Borrowers {
		partners = append(partners, b.TableId)
	}
	if len(partners) == 0 {
		return nil
	}
	slices.SortFunc(partners, bytes.Compare)
	for _, id := range slices.CompactFunc(partners, bytes.Equal) {
		if err := p.replaceInLoans(id, name, oldID, newID); err != nil {
			return err
		}
	}
	p.Require(command.KeyUnchanged(state.MaintenanceKey(oldID), revision))
	return p.Put(state.MaintenanceKey(newID), &state.TableMaintenance{Borrowers: old.Borrowers, Lenders: old.Lenders})
}

// replaceInLoans replaces a table in the record of its borrower or lender, unless that one has ended.
func (p *plan) replaceInLoans(partnerID []byte, name Identifier, oldID, newID []byte) error {
	partner, revision, err := p.View.TableMaintenance(partnerID)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if revision == 0 {
		return nil
	}
	for n, id := range partner.Lenders {
		if bytes.Equal(id, oldID) {
			partner.Lenders[n] = newID
		}
	}
	for _, b := range partner.Borrowers {
		if bytes.Equal(b.TableId, oldID) {
			b.TableId, b.Name = newID, &state.KnownName{Warehouse: p.wh.Name, Path: name.Path()}
		}
	}
	p.Require(command.KeyUnchanged(state.MaintenanceKey(partnerID), revision))
	return p.Put(state.MaintenanceKey(partnerID), partner)
}
