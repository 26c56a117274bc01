package catalog

import (
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// checkRetention lets only an owner change a table's row retention, and only to a rule that can work.
func (p *plan) checkRetention(d *draft) error {
	if !iceberg.ChangesRetention(d.base, d.table) {
		return metadata.Refusal(iceberg.CheckRetentionColumn(d.base, d.table))
	}
	if d.event == "table.undo" { // It has checked the permission, and makes no rule stricter.
		return nil
	}
	if err := p.may.RequireRetentionChange(p.wh.Name, d.id.Path()); err != nil || !d.table.HasRetention() {
		return err
	}
	if err := ledger.RequireRelease(p.View, command.RetentionVersion, "The property "+iceberg.PropRetainRows); err != nil {
		return err
	}
	return metadata.Refusal(d.table.CheckRetention())
}
