package catalog

import (
	"cmp"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Permissions authorizes access to objects that the catalog finds while it serves a request, but that the request does not name. A nil
// Permissions denies everything. If a method returns an error, the whole request fails; the error never just hides an object.
type Permissions interface {
	ledger.Permissions
	// Sees returns how much the caller may see of a past version of an object.
	Sees(ObjectVersion) (Visibility, error)
	// Prefilter returns a Prefilter for a single scan of a state.View that is already open. The Prefilter does not notice later
	// changes of permissions.
	Prefilter(warehouse string) Prefilter
	// TopNamespaces returns the sorted top-level namespaces in which the caller might see objects. all is true if the
	// caller is not limited to certain namespaces.
	TopNamespaces(warehouse string) (names []string, all bool, err error)
	// Loads reports whether the caller's current permissions allow loading the object under its past name, Names[0]. Row filters or
	// masks may still apply.
	Loads(ObjectVersion) (bool, error)
	// UndoDenial returns why the caller may not perform a step of an undo, or "" if it may.
	UndoDenial(*UndoStep) (string, error)
	// RequireSource returns an error unless the caller may read a clone's source without a mask or filter. It returns nil for nil.
	RequireSource(*state.CloneSource) error
}

// Visibility is how much of an object a caller may see. Each level includes the ones before it.
type Visibility uint8

// The visibility levels. WithoutCounts and WithoutFiles apply only to tables.
const (
	Invisible Visibility = iota
	// WithoutCounts is the visibility of a table with a row filter, or of a clone whose source the caller may not read in full. The
	// caller sees the name, the columns and the times of changes.
	WithoutCounts
	// WithoutFiles is the visibility of a table with a mask. In addition to WithoutCounts, the caller sees the numbers
	// of rows, files and bytes.
	WithoutFiles
	Whole
)

// Outline returns the iceberg.Outline for this level. The outline reduces a table's metadata to the parts that the caller may see.
func (v Visibility) Outline() iceberg.Outline { return iceberg.Outline{Counts: v >= WithoutFiles} }

// Prefilter is a fast check by name. It returns false if the caller can't see any object with the given path, regardless of the
// object's labels and other names. A result of true does not grant access. The check costs one authorization decision for each
// namespace. droppedBy is the principal that has dropped the object, if known.
type Prefilter func(kind ObjectKind, path Path, droppedBy string) (bool, error)

// Unfiltered is the Prefilter that rules out nothing.
func Unfiltered(ObjectKind, Path, string) (bool, error) { return true, nil }

// viewer authorizes access to the objects of one scan.
type viewer struct {
	may      Permissions
	mightSee Prefilter
}

func newViewer(may Permissions, warehouse string) viewer {
	may = orDenied(may)
	return viewer{may, may.Prefilter(warehouse)}
}

func (v viewer) sees(s ObjectVersion) (Visibility, error) {
	if possible, err := v.mightSee(s.Kind, s.Names[0].Path, s.DroppedBy); err != nil || !possible {
		return Invisible, err
	}
	return v.may.Sees(s)
}

// keysBelow returns the history index keys for the changes at or below the given paths, omitting paths in which the
// caller can see nothing. Without paths, it covers the whole warehouse.
func (v viewer) keysBelow(warehouse string, paths ...Path) (keys []indexKey, _ error) {
	tops, all, err := v.may.TopNamespaces(warehouse)
	if len(paths) == 0 || slices.ContainsFunc(paths, func(p Path) bool { return len(p) == 0 }) {
		if all {
			return []indexKey{changesBelow(warehouse, nil)}, err
		}
		for _, top := range tops {
			keys = append(keys, changesBelow(warehouse, Path{top}))
		}
		return keys, err
	}
	for _, path := range paths {
		if all || slices.Contains(tops, path[0]) {
			keys = append(keys, changesBelow(warehouse, path))
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys), err
}

func orDenied(may Permissions) Permissions { return cmp.Or[Permissions](may, denied{}) }

// denied implements Permissions by denying everything. It is used in place of a nil Permissions.
type denied struct{}

func (denied) MayWrite(*state.LocationOwner) bool     { return false }
func (denied) MayTake(*state.Claim) (bool, error)     { return false, nil }
func (denied) DropsToUnregister() bool                { return false }
func (denied) MayLocateIn([]string) bool              { return false }
func (denied) IsTrustedEngine() bool                  { return false }
func (denied) MayOwnViews(bool) (bool, error)         { return false, nil }
func (denied) Sees(ObjectVersion) (Visibility, error) { return Invisible, nil }
func (denied) Prefilter(string) Prefilter             { return Unfiltered }
func (denied) Loads(ObjectVersion) (bool, error)      { return false, nil }
func (denied) UndoDenial(*UndoStep) (string, error)   { return "You have no permissions", nil }

func (denied) MayDropRules(state.RuleScope, bool) (bool, error) { return false, nil }
func (denied) MayManagePolicies(string) (bool, error)           { return false, nil }

func (denied) TopNamespaces(string) ([]string, bool, error) { return nil, false, nil }

func (denied) RequireUsable([]string, bool, func() ([]string, error)) error { return nil }

func (denied) LiftedPolicySets(*state.View, string, []string, []string, *state.Labels, *state.Labels, func() ([]string, error)) ([]string, error) {
	return nil, nil
}

func (denied) MayManageView(string, []string, *state.Labels) (bool, error) { return false, nil }

func (denied) PoliciesUseLabels(*state.View, string) (bool, error) { return true, nil }

func (denied) OpeningLabels(*state.View, string, map[string]string) (map[string]string, error) {
	return nil, nil
}

func (denied) RequireLabelMove(*state.View, ledger.LabelMove) error {
	return ledger.Refuse(ledger.KindInvalid, "You have no permissions")
}

func (denied) RequireRetentionChange(string, []string) error {
	return ledger.Refuse(ledger.KindInvalid, "You have no permissions")
}

func (denied) RequireDeadlineExtension(string, []string) error {
	return ledger.Refuse(ledger.KindInvalid, "You have no permissions")
}

func (denied) RequireInheritedChange(string, []string) error {
	return ledger.Refuse(ledger.KindInvalid, "You have no permissions")
}

func (denied) RequireSource(source *state.CloneSource) error {
	if source == nil {
		return nil
	}
	return ledger.Refuse(ledger.KindInvalid, "You have no permissions")
}

// as gives the plan the permissions of its caller.
func (p *plan) as(may ledger.Permissions) *plan {
	p.may = cmp.Or[ledger.Permissions](may, p.core.opts.DefaultPermissions, denied{})
	p.labelsAndMasks.may = p.may
	p.folders.SetPermissions(p.may)
	p.folders.OnClaim(func(c claims.Claim) (bool, error) {
		table, err := p.claimant(c)
		if err != nil || table == nil {
			return err == nil, err
		}
		if table.Source != nil && c.Kind != state.ClaimKind_CLAIM_KIND_LEFT {
			return true, nil // A clone must not block its source's jobs. The source's own claim guards these files.
		}
		return p.mayTake(table)
	})
	return p
}
