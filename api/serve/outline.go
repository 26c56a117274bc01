package serve

import (
	"context"
	"strings"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
)

// VisibilityUnder returns how much of a table is visible under the given restrictions.
func VisibilityUnder(set restriction.Set) catalog.Visibility {
	switch {
	case len(set) == 0:
		return catalog.Whole
	case set.HidesRows():
		return catalog.WithoutCounts
	}
	return catalog.WithoutFiles
}

// Visibility returns how much of a table the caller may see, assuming that the caller may load the table. It writes no audit record.
// Prefer VisibilityOf if the handler has read the table, because another table can take the name.
func (c *Call) Visibility(ctx context.Context, table authz.Resource) catalog.Visibility {
	return min(c.ownVisibility(ctx, table), c.sourceVisibilityOf(ctx, table, nil))
}

// VisibilityOf is like Visibility for a table with the given source, which is nil unless the table is a clone.
func (c *Call) VisibilityOf(ctx context.Context, table authz.Resource, source *state.CloneSource) catalog.Visibility {
	return min(c.ownVisibility(ctx, table), c.SourceVisibility(ctx, source))
}

// ownVisibility ignores the source of a clone.
func (c *Call) ownVisibility(ctx context.Context, table authz.Resource) catalog.Visibility {
	set, _, err := c.restrictions(ctx, table)
	if err != nil {
		return catalog.WithoutCounts
	}
	return VisibilityUnder(set)
}

// ReadingOrOutline is like Reading, but a restricted caller can receive an outline: a reduced form of the table's metadata, without access to
// files. The client must opt in with management.OutlineHeader. Engines don't opt in, because they would mistake the outline for the table. To
// get an outline in response to a change, the caller also needs authz.OpOperate.
func (c *Call) ReadingOrOutline(ctx context.Context, table authz.Resource) (Reading, error) {
	if c.AcceptsOutline() {
		if v := c.ownVisibility(ctx, table); v != catalog.Whole && (!c.Route.Change || c.operates(ctx, table, nil)) {
			return Reading{outline: v}, nil
		}
	}
	return c.Reading(ctx, table)
}

// AcceptsOutline reports whether the client has sent management.OutlineHeader.
func (c *Call) AcceptsOutline() bool { return c.Request.Header.Get(management.OutlineHeader) == "true" }

// Outline reports whether the response must be limited to the table's outline, without access to files. It also returns
// how much the outline may show.
func (r Reading) Outline() (catalog.Visibility, bool) {
	return r.outline, r.outline != catalog.Invisible
}

// AuthorizeFileNames returns an error unless the caller may see the names of a table's files, for example in the result
// of a verification.
func (c *Call) AuthorizeFileNames(ctx context.Context, table authz.Resource) error {
	if err := c.RequireSourceOf(ctx, table); err != nil {
		return err
	}
	if c.ownVisibility(ctx, table) == catalog.Whole || c.operates(ctx, table, nil) {
		return nil
	}
	_, err := c.Reading(ctx, table)
	return err
}

// Diagnostic returns text, a message about a table, if the caller may see the message. If the message could reveal a hidden path
// or count, Diagnostic returns a placeholder instead. The argument dropped is nil unless the table has been dropped.
func (c *Call) Diagnostic(ctx context.Context, table authz.Resource, dropped *catalog.Dropped, v catalog.Visibility, text string) string {
	if text == "" || v == catalog.Whole || (v == catalog.WithoutFiles && !strings.Contains(text, "/")) {
		return text
	}
	if c.operates(ctx, table, dropped) && c.sourceVisibilityOf(ctx, table, dropped) == catalog.Whole {
		return text
	}
	return "a mask or filter hides the details from you"
}

func (c *Call) operates(ctx context.Context, table authz.Resource, dropped *catalog.Dropped) bool {
	return authz.OpOperate.On(table).Check(checker{ctx: ctx, call: c, past: objectVersionOf(dropped)}) == nil
}
