package authz

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/fsm/state"
)

// Decision is the result of authorizing a request, with its reasons.
type Decision struct {
	Allowed bool
	// Granted is true if a grant allows the request, and the policies alone would not allow it.
	Granted bool
	// Missing is the resource to report as "not found" when access is denied; nil if the
	// principal may know that the resource exists.
	Missing *Resource
	// Restrictions are the rows and columns of a table or view that an allowed principal must not read. The restrictions must be
	// sent with the table's metadata. A reader that can't enforce them must be denied access to the table's files. A decision does
	// not read schemas, so the set may include restrictions on columns that the table lacks; restriction.Set.Split removes such
	// restrictions.
	Restrictions restriction.Set
	// Policies lists the policies that determined the decision, each with its scope and name. For a denial these are
	// the forbid policies. The list is empty if the request was denied only because no policy permits it.
	Policies []string
	// Failures are the policies that could not be evaluated, with the reason.
	Failures []string
	// Versions has the version of each policy set that was used for the decision. The map's key is the set's scope: the name of a
	// warehouse, or "" for the cluster. The built-in set has version 0.
	Versions map[string]uint64
	// Contextual is true if the decision could be different with another request context.
	Contextual bool
	// Time is the replicated time of the decision.
	Time time.Time
	// ReadSet lists the records that the decision depends on.
	ReadSet []KeyRevision
}

// LacksPermit reports whether the request is denied although no policy forbids it.
func (r *Decision) LacksPermit() bool { return !r.Allowed && len(r.Policies)+len(r.Failures) == 0 }

// Filter decides which entries of a listing a principal may see. It is not safe for concurrent
// use.
type Filter interface {
	// Allows reports whether the principal may see the entry with this name.
	Allows(name string) bool
	// Ranges returns ranges that contain all names that can be allowed, in byte order and
	// without overlap. A listing reads no entry outside them.
	Ranges() []state.NameRange
}

// UniformFilter is a Filter that can decide about all entries at once.
type UniformFilter interface {
	// AllowsAllTables returns true only if each table is allowed without a row filter, whatever its name and labels.
	AllowsAllTables(ctx context.Context) bool
}

// TreeFilter is a Filter for a warehouse's top-level namespaces that can also decide about their entire contents.
type TreeFilter interface {
	// TopNamespaces returns the sorted top-level namespaces in which the actions may be allowed. The actions are denied on
	// every namespace, table and view elsewhere. all is true if no namespace can be ruled out.
	TopNamespaces(actions ...Action) (names []string, all bool)
	// AllowsTablesBelow returns a predicate on top-level namespaces. The predicate is true only if the action is allowed,
	// without a row filter, on every table below the namespace.
	AllowsTablesBelow(ctx context.Context, action Action) func(top string) bool
}
