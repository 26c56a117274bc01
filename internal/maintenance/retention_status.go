package maintenance

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// Retention is the status of a table's row retention.
type Retention struct {
	// Rule is zero and Order is nil if the rule is invalid.
	Rule  iceberg.Retention
	Order *worker.Retention
	// LastRun is the result of the last run with this rule. Problem says why scheduled runs don't apply the rule. Both may be "".
	LastRun, Problem string
	// NeedsConfirmation is true if the last run has stopped before an unusual removal of rows, which an owner must confirm. See
	// worker.GuardExpiredRows.
	NeedsConfirmation bool
	// EnableCommand turns the table's maintenance on. It is "" if the part Expire is on already.
	EnableCommand string
}

// Retention returns the status of a table's row retention, or nil if the table has no rule. It reads no file. If the parameter proposed is not
// nil, Retention computes the status as if the table had these properties. It then returns an error if the properties don't form a valid rule.
func (s *Schedule) Retention(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier, proposed map[string]string) (status *Retention, err error) {
	err = readIn(ctx, s.Ledger, s.Catalog, read, warehouse, func(tx *catalog.Tx) (err error) {
		m := &maintained{tx: tx}
		if m.StoredTable, err = tx.Table(id); err != nil {
			return err
		}
		t, err := metadata.ReadOutline(tx.View, m.Record.Id, nil)
		if err == nil && proposed != nil {
			t = t.WithProperties(proposed)
			err = metadata.Refusal(t.CheckRetention())
		}
		if err != nil || !t.HasRetention() {
			return err
		}
		if m.scheduled, err = readScheduled(tx.View, m.Record.Id); err == nil {
			status, err = m.retentionStatus(t)
		}
		return err
	})
	return status, err
}

func (m *maintained) retentionStatus(t *iceberg.Table) (*Retention, error) {
	r, refusal := m.retention(t)
	if refusal != nil {
		return &Retention{Problem: ledger.MessageOf(refusal)}, nil
	}
	status := &Retention{Rule: r.rule, Order: r.order}
	if r.order.Last == m.schedule.Retention {
		result := retainResult(m.schedule.Results)
		status.LastRun, status.NeedsConfirmation = result.GetMessage(), result.GetCode() == string(worker.GuardExpiredRows)
	}
	settings, err := readSettings(m.tx.View)
	if err != nil {
		return nil, err
	}
	status.Problem = cmp.Or(m.retentionBlocker(t), settings.paused)
	parts, invalid := partsOf(m.tx, m.Name.Namespace, t) // Runs report an invalid setting.
	if invalid == nil && !slices.Contains(parts, worker.Expire) && m.exemption(t) == nil {
		status.EnableCommand = m.tx.MaintenanceCommand(m.Name)
	}
	return status, nil
}

// retentionBlocker returns why a table's row retention can't work, or "".
func (m *maintained) retentionBlocker(t *iceberg.Table) string {
	if !t.HasRetention() {
		return ""
	}
	if exemption := m.exemption(t); exemption != nil {
		return ledger.MessageOf(exemption)
	}
	rule, err := t.Retention()
	if err != nil {
		return ledger.MessageOf(metadata.Refusal(err))
	}
	if t.CheckRetention() != nil {
		return fmt.Sprintf("the table is no longer partitioned by the time of %.100q, so row retention can never remove new rows; restore that partitioning, or remove the property %s",
			rule.Column.Path, iceberg.PropRetainRows)
	}
	return ""
}
