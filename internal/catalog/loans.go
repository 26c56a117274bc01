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

// inheritMaintenance gives a registered table the outside file of a replaced or dropped predecessor with its UUID, and the loans
// of a replaced one. They mostly share their files, and a borrower's next run may come after its lender's.
func (p *plan) inheritMaintenance(name Identifier, predecessor, table *state.Table, replaces bool) error {
	old, revision, err := p.View.TableMaintenance(predecessor.Id)
	if err != nil {
		return ledger.Unreadable(err)
	}
	rec := &state.TableMaintenance{}
	if predecessor.Uuid == table.Uuid {
		rec.OutsideFile = old.OutsideFile
	}
	if replaces {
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
		if err := p.replaceInLoans(id, name, predecessor.Id, table.Id); err != nil {
			return err
		}
	}
	p.Require(command.KeyUnchanged(state.MaintenanceKey(predecessor.Id), revision))
	return p.Put(state.MaintenanceKey(table.Id), rec)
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
