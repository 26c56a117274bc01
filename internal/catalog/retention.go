package catalog

import (
	"context"

	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// checkRetentionChange lets only an owner change a table's row retention.
func (p *plan) checkRetentionChange(_ context.Context, d *draft) error {
	if !iceberg.ChangesRetention(d.base, d.table) {
		return nil
	}
	imports, err := p.importsRetention(d)
	if err != nil || imports {
		return err
	}
	return p.may.RequireRetentionChange(p.wh.Name, d.id.Path())
}

// importsRetention reports whether a register brings a table's row retention along without overriding an owner. A register overrides
// nobody if it replaces no readable table, or replaces an import that is neither adopted nor changed.
// Maintenance removes no rows until an owner confirms such a rule.
func (p *plan) importsRetention(d *draft) (bool, error) {
	switch {
	case d.route != byRegister:
		return false, nil
	case d.base == nil:
		return true, nil
	case !d.replaced.record.GetImported():
		return false, nil
	}
	origin, err := p.core.tableOrigin(p.View, p.wh, d.id)
	return origin.Unchanged && !origin.Adopted, err
}

// checkRetentionValues refuses a new rule of row retention that can't work.
func (p *plan) checkRetentionValues(_ context.Context, d *draft) error {
	if !d.table.HasRetention() || !iceberg.ChangesRetention(d.base, d.table) {
		return nil
	}
	return metadata.Refusal(d.table.CheckRetention())
}

// checkRetentionColumn refuses a schema with which an unchanged rule of row retention would apply to another column.
func (p *plan) checkRetentionColumn(_ context.Context, d *draft) error {
	if iceberg.ChangesRetention(d.base, d.table) {
		return nil
	}
	return metadata.Refusal(iceberg.CheckRetentionColumn(d.base, d.table))
}
