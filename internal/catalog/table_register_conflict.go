package catalog

import (
	"bytes"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/ledger"
)

// nameOccupant takes the refusal to register a canonical file, and names the table in whose directory the file lies. It does so only if the
// caller may write that table, because the table may be hidden from others. It scans the tables, because the location index has no names.
func (p *plan) nameOccupant(file string, refusal error) error {
	id := p.folders.OccupantOf(file)
	if ledger.KindOf(refusal) != ledger.KindAlreadyExists || id == nil {
		return refusal
	}
	var table *state.LocationOwner
	err := p.View.Scan(state.TablesIn(p.wh.Name), func(key []byte, value state.Value) bool {
		if !bytes.Contains(value.Data, id) {
			return true
		}
		rec := &state.Table{}
		warehouse, namespace, name, err := state.TableName(key)
		if err == nil && state.Decode(value, rec) == nil && bytes.Equal(rec.Id, id) {
			table = &state.LocationOwner{Id: id, Warehouse: warehouse, Namespace: namespace, Name: name}
		}
		return table == nil
	})
	if err != nil || table == nil || !p.may.MayWrite(table) {
		return refusal
	}
	return ledger.Refuse(ledger.KindAlreadyExists, "Invalid location %q: it belongs to the table %s, which is in the catalog already",
		usertext.Excerpt(file), Identifier{Namespace: table.Namespace, Name: table.Name})
}
