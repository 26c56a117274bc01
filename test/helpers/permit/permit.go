// Package permit has permissions for tests that call the catalog without the API.
package permit

import (
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Writer is the ledger.Permissions of a principal that may choose any free directory.
type Writer struct {
	// Shares lets the principal use the directories of other tables. Restricted forbids the principal to use directories in which other tables have
	// left files.
	Shares, Restricted bool
}

// MayWrite implements ledger.Permissions.
func (w Writer) MayWrite(*state.LocationOwner) bool { return w.Shares }

// MayTake implements ledger.Permissions.
func (w Writer) MayTake(*state.Claim) (bool, error) { return !w.Restricted, nil }

// RequireSource is a method of catalog.Permissions.
func (Writer) RequireSource(*state.CloneSource) error { return nil }

// RequireUsable implements ledger.Permissions.
func (Writer) RequireUsable([]string, bool, func() ([]string, error)) error { return nil }

// MayDropRules implements ledger.Permissions.
func (Writer) MayDropRules(state.RuleScope, bool) (bool, error) { return false, nil }

// MayManagePolicies implements ledger.Permissions.
func (Writer) MayManagePolicies(string) (bool, error) { return false, nil }

// MayLocateIn implements ledger.Permissions.
func (Writer) MayLocateIn([]string) bool { return true }

// IsTrustedEngine implements ledger.Permissions.
func (Writer) IsTrustedEngine() bool { return false }

// MayOwnViews implements ledger.Permissions.
func (Writer) MayOwnViews(bool) (bool, error) { return true, nil }

// MayManageView implements ledger.Permissions.
func (Writer) MayManageView(string, []string, *state.Labels) (bool, error) { return false, nil }

// DropsToUnregister implements ledger.Permissions.
func (Writer) DropsToUnregister() bool { return false }

// LiftedPolicySets implements ledger.Permissions.
func (Writer) LiftedPolicySets(*state.View, string, []string, []string, *state.Labels, *state.Labels, func() ([]string, error)) ([]string, error) {
	return nil, nil
}

// RequireRetentionChange implements ledger.Permissions.
func (Writer) RequireRetentionChange(string, []string) error { return nil }

// RequireDeadlineExtension implements ledger.Permissions.
func (Writer) RequireDeadlineExtension(string, []string) error { return nil }

// RequireInheritedChange implements ledger.Permissions.
func (Writer) RequireInheritedChange(string, []string) error { return nil }

// PoliciesUseLabels implements ledger.Permissions.
func (Writer) PoliciesUseLabels(*state.View, string) (bool, error) { return false, nil }

// OpeningLabels implements ledger.Permissions.
func (Writer) OpeningLabels(*state.View, string, map[string]string) (map[string]string, error) {
	return nil, nil
}

// RequireLabelMove implements ledger.Permissions.
func (Writer) RequireLabelMove(*state.View, ledger.LabelMove) error { return nil }
