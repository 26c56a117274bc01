package serve

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/internal/base/newest"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// CapabilitiesHeader lists the client's capabilities, separated by commas.
const CapabilitiesHeader = "X-Iceberg-Client-Capabilities"

// readRestrictions is the capability of a client that applies read restrictions.
const readRestrictions = "read-restrictions"

// Reading represents the permission to see a table's metadata, with the read restrictions that apply. Every function that shows a table or
// gives access to its files requires a Reading. Only a Call can create a Reading. If the client would not apply the restrictions, the Call
// refuses to create one. So no handler can leak a restricted table to such a client.
type Reading struct {
	table           authz.Resource
	set             restriction.Set
	inapplicable    restriction.Set
	schemaHistories *newest.Cache[*types.SchemaHistory]
	// outline is set only by Call.ReadingOrOutline.
	outline catalog.Visibility
}

// load has the read restrictions that came with the permission to load a table.
type load struct {
	table    authz.Resource
	set      restriction.Set
	versions map[string]uint64 // the version of each policy set used in the decision
}

// Identity returns a string that is equal for equal restrictions, and "" if there are
// none.
func (r Reading) Identity() string {
	if len(r.set) == 0 {
		return ""
	}
	return r.set.Digest()
}

// Bind returns the restrictions that a reader of this metadata document must apply, or nil if there are none. If the restrictions don't fit
// the table's schema, Bind returns an error, and nothing of the table may be read.
//
// The parameter "name" is the document's cache key, as in Reply.Document. If the document is an older version of the table, the parameter
// "today" holds the current metadata. Otherwise "today" is nil.
func (r Reading) Bind(document [][]byte, name Document, today [][]byte) (*restriction.Bound, error) {
	if len(r.set)+len(r.inapplicable) == 0 {
		return nil, nil
	}
	schemas, err := r.schemaHistory(document, name)
	if err != nil {
		return nil, err
	}
	if applying, _ := r.inapplicable.Split(schemas); len(applying) > 0 {
		return nil, authn.ErrChanged
	}
	bound, err := r.bind(schemas, today)
	if errors.Is(err, restriction.ErrUnfit) {
		return nil, ledger.Refuse(ledger.KindReadRestricted, "Forbidden: %s what you may read of %s, in a way that does not fit its current schema, so nothing of it may be read; "+
			"explaining LoadTable on it shows the reason to those who manage the policies", restrictedBy(r.set), r.table)
	}
	return bound, err
}

func (r Reading) bind(schemas *types.SchemaHistory, today [][]byte) (*restriction.Bound, error) {
	if today == nil {
		return r.set.Bind(schemas)
	}
	later, err := iceberg.ReadSchemaHistory(today...)
	if err != nil {
		return nil, err
	}
	return r.set.BindPast(schemas, later)
}

// schemaHistory parses the schemas in a metadata document. It caches the result under name, unless name is zero.
func (r Reading) schemaHistory(document [][]byte, name Document) (*types.SchemaHistory, error) {
	if kept, ok := r.schemaHistories.Get(name.Name, name.Revision); ok {
		return kept, nil
	}
	l, err := iceberg.ReadSchemaHistory(document...)
	if err == nil && name != (Document{}) {
		r.schemaHistories.Keep(name.Name, name.Revision, l, l.Bytes())
	}
	return l, err
}

// RestrictionsAfter returns the restrictions of a table that was just changed. If the restrictions no longer fit the schema, it
// returns a filter that matches no row instead of an error, because the change has already been committed.
func (r Reading) RestrictionsAfter(document [][]byte, name Document) ([]byte, error) {
	r.set, r.inapplicable = slices.Concat(r.set, r.inapplicable), nil
	bound, err := r.Bind(document, name, nil)
	if ledger.KindOf(err) == ledger.KindReadRestricted {
		bound, err = restriction.NoRows(), nil
	}
	return bound.JSON(), err
}

// Reading returns the caller's permission to see a table's metadata. It returns an error if policies restrict the
// table's rows or columns for the caller, but the client or this node does not support read restrictions.
func (c *Call) Reading(ctx context.Context, table authz.Resource) (Reading, error) {
	set, asked, err := c.restrictions(ctx, table)
	if err != nil {
		return Reading{}, err
	}
	reading := Reading{table: table, set: set, inapplicable: c.inapplicableOn(table), schemaHistories: c.server.schemaHistories}
	isTrusted := c.TrustsClients() && supportsRestrictions(c.Request.Header)
	if len(set) == 0 || isTrusted {
		return reading, nil
	}
	why := "direct access to its files would bypass that. " + c.restrictedReaderAdvice(set)
	if c.TrustsClients() && !hasRule(set) {
		why = "the client does not apply read restrictions (header " + CapabilitiesHeader + ": " + readRestrictions + ")"
	}
	c.recordDenial(authz.ActionLoadTable, table, authz.Decision{Policies: set.Policies(), Versions: asked, Restrictions: set})
	return Reading{}, ledger.Refuse(ledger.KindReadRestricted, "Forbidden: %s what you may read of %s, and %s", restrictedBy(set), table, why)
}

// hasRule reports whether a restriction comes from a mask or a filter, rather than from a policy.
func hasRule(set restriction.Set) bool {
	return slices.ContainsFunc(set, func(r *restriction.Restriction) bool { return r.IsRule })
}

// HasSharedTrino reports whether restricted users can read through a shared Trino.
func (c *Call) HasSharedTrino() bool { return c.server.opts.SharedTrino }

// TrustsClients reports whether a restricted client gets a table's files if it claims to apply the restrictions.
func (c *Call) TrustsClients() bool { return c.server.opts.ReadRestrictions }

// restrictedReaderAdvice returns the next step for a caller that was refused the rows of a restricted table.
func (c *Call) restrictedReaderAdvice(set restriction.Set) string {
	exemption := "ask an administrator to exempt you"
	if hasRule(set) {
		exemption = "ask an owner to exempt you"
	}
	if c.HasSharedTrino() {
		return "Read it through Trino, or " + exemption
	}
	return "To read it, " + exemption
}

// restrictedBy returns the start of an error message. It names a mask or a filter, but never a policy, because readers
// may not see policies.
func restrictedBy(set restriction.Set) string {
	for _, r := range set {
		if r.IsRule {
			return "the " + r.Policy + " restricts"
		}
	}
	return "the policies restrict"
}

// restrictions returns the read restrictions of a table. The result is empty if the principal may not load the table at all. The principal
// then sees only the data that its other permissions reveal, for example in the response to a commit.
func (c *Call) restrictions(ctx context.Context, table authz.Resource) (set restriction.Set, asked map[string]uint64, err error) {
	for _, k := range c.authorization.loads {
		if k.table.Is(table) {
			return k.set, k.versions, nil
		}
	}
	decision, err := c.consult(ctx, authz.ActionLoadTable, table, authz.AccessNone)
	return decision.Restrictions, decision.Versions, err
}

// FileAccess returns the principal's level of access to a table's files. Read access requires the permission to load
// the table, and write access also requires the permission to commit to it. Policies can use context.access to
// distinguish these checks from requests that need no file access.
func (c *Call) FileAccess(ctx context.Context, table authz.Resource) (authz.Access, error) {
	if c.viewedAs != "" {
		return authz.AccessNone, nil
	}
	shown, _, err := c.restrictions(ctx, table)
	if err != nil {
		return authz.AccessNone, err
	}
	granted := authz.AccessNone
	for _, asked := range []struct {
		authz.Action
		authz.Access
	}{{authz.ActionLoadTable, authz.AccessRead}, {authz.ActionCommitTable, authz.AccessWrite}} {
		decision, err := c.consult(ctx, asked.Action, table, asked.Access)
		if err != nil {
			return authz.AccessNone, err
		}
		// Deny file access if the files are restricted differently from the metadata. The client applies only the restrictions that it receives
		// with the metadata.
		if !decision.Allowed || len(decision.Restrictions) > 0 && decision.Restrictions.Digest() != shown.Digest() {
			break
		}
		granted = asked.Access
	}
	return granted, nil
}

// supportsRestrictions reports whether the client claims to apply read restrictions.
// Policies decide which clients to believe.
func supportsRestrictions(h http.Header) bool {
	for _, line := range h.Values(CapabilitiesHeader) {
		for item := range strings.SplitSeq(line, ",") {
			if strings.EqualFold(strings.TrimSpace(item), readRestrictions) {
				return true
			}
		}
	}
	return false
}
