package ui

import (
	"slices"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/ops/audit"
)

// onePerChange reduces the audit records of each change to one record. A change has "allow" records for its authorization decisions, and a
// record for its outcome. onePerChange copies the policies from the "allow" records to the outcome record, and drops these "allow" records. If
// a change has no outcome record, its "allow" records stay, because the change may have been made. The records must be sorted newest first.
func onePerChange(records []management.AuditRecord) (kept []management.AuditRecord) {
	for _, a := range records {
		i := len(kept) - 1
		for i >= 0 && !permits(&a, &kept[i]) {
			i--
		}
		if i < 0 {
			kept = append(kept, a)
			continue
		}
		outcome := &kept[i]
		outcome.Policies = slices.Compact(slices.Sorted(slices.Values(slices.Concat(outcome.Policies, a.Policies))))
		outcome.PolicyVersion = orElse(outcome.PolicyVersion, a.PolicyVersion)
	}
	return kept
}

// permits reports whether the first record is an "allow" record for the same change as the given outcome record. An equal request id is not
// enough, because clients can choose that id. So the node, the principal, the operation and the object must match too. The outcome record may
// describe the object in more detail, for example with the id of a new key or the name of a new warehouse.
func permits(a, outcome *management.AuditRecord) bool {
	if a.Event != audit.Decision || a.Decision != audit.Allow || outcome.Event != audit.Outcome || a.Object == nil || outcome.Object == nil {
		return false
	}
	of, to := a.Object, outcome.Object
	return a.RequestID == outcome.RequestID && a.Node == outcome.Node && a.Principal == outcome.Principal && a.Operation == outcome.Operation &&
		(of.Warehouse == "" || of.Warehouse == to.Warehouse) && within(to.Path(), of.Path()) && (of.ID == "" || of.ID == to.ID)
}
