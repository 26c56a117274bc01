package warehouse

import (
	"maps"
	"slices"

	"github.com/floeberg/floeberg/internal/base/health"
)

var (
	kindStoreFails = health.Register(health.Kind{
		Code: "store-fails", Severity: health.Critical, Alert: "FloebergStoreFails",
		Summary: "A node can't use the object store of a warehouse",
		Runbook: "troubleshooting.md#the-object-store-fails",
	})
	kindIgnoresCase = health.Register(health.Kind{
		Code: "store-ignores-case", Severity: health.Warning,
		Summary: "A store's access policies ignore case, so vended credentials may reach other tables",
		Runbook: "storage.md#seaweedfs-ignores-case",
	})
)

// Outages returns a problem for each store that this node can't use. node is its id.
func (m *Monitor) Outages(node string) []health.Problem {
	var out []health.Problem
	reasons := m.Unreachable()
	for _, name := range slices.Sorted(maps.Keys(reasons)) {
		problem := kindStoreFails.Problemf("node %s can't use the store of warehouse %s: %s", node, name, reasons[name])
		problem.Warehouse = name
		out = append(out, problem.WithPublic("this node can't use the object store of a warehouse: tables can't be changed there"))
	}
	return out
}

// UnsafeStores returns a problem for each store that does not confine vended credentials to one table.
func (m *Monitor) UnsafeStores() []health.Problem {
	m.mu.Lock()
	defer m.mu.Unlock()
	var out []health.Problem
	for _, name := range slices.Sorted(maps.Keys(m.health)) {
		if m.health[name].last.ignoresCase {
			out = append(out, kindIgnoresCase.Problemf("warehouse %s: %v", name, ErrIgnoresCase))
		}
	}
	return out
}
