package management

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// The types of restrictions.
const (
	TypeMask   = "mask"
	TypeFilter = "filter"
)

// ChangeRestriction is a request to create or to drop a column mask or a row filter.
type ChangeRestriction struct {
	Type   string   `json:"type" schema:"enum: [mask, filter]"`
	Path   []string `json:"path" schema:"minItems: 1" doc:"The levels of the name of a namespace, table or view."`
	Kind   string   `json:"kind,omitempty" schema:"enum: ['', namespace, table, view]" doc:"Needed if a namespace and a table or view have this name."`
	ID     string   `json:"id,omitempty" doc:"Selects the restriction to drop, or the one to create again. That sets allow_definer_views, and extends an older mask to nested fields."`
	Column string   `json:"column,omitempty" doc:"The column's full path with dots, in any letter case. Required without an id."`
	With   string   `json:"with,omitempty" doc:"The action of a mask, such as show-last-4. Default replace-with-null."`
	In     []string `json:"in,omitempty" doc:"The values of the rows that a filter shows."`
	For    []string `json:"for,omitempty" doc:"The restricted holders, written as for grants. Default everyone."`
	Except []string `json:"except,omitempty" doc:"The exempt holders."`

	AllowDefinerViews bool `json:"allow_definer_views,omitempty" doc:"Views that Trino runs as their creator may read the covered tables, and so can reveal their data. A drop ignores it."`
	AllowMissing      bool `json:"allow_missing,omitempty" doc:"Create it even if no object has the name yet. It then applies from the first row. Needs kind."`
	FutureColumn      bool `json:"future_column,omitempty" doc:"Create it even if the name has tables or views, and none has or had the column."`
}

// Restriction is a column mask or a row filter. It is attached to the name of a namespace, table or view. On a namespace, it applies to all
// tables and views below that namespace.
type Restriction struct {
	ID        string        `json:"id" doc:"Unique among the restrictions on one name."`
	Type      string        `json:"type" schema:"enum: [mask, filter]"`
	On        GrantPlace    `json:"on"`
	Missing   bool          `json:"missing" doc:"No object has this name now. The restriction applies to the next one."`
	Column    string        `json:"column"`
	With      string        `json:"with,omitempty"`
	In        []string      `json:"in,omitempty"`
	For       []GrantHolder `json:"for" doc:"Empty means everyone."`
	Except    []GrantHolder `json:"except"`
	Tenant    string        `json:"tenant,omitempty" doc:"An exempt group exempts only its members in this tenant."`
	Summary   string        `json:"summary" doc:"The restriction as text for people."`
	CreatedAt time.Time     `json:"created_at"`
	By        Author        `json:"by"`
	Coverage  *Coverage     `json:"coverage,omitempty" doc:"Missing after a drop."`

	AllowDefinerViews bool `json:"allow_definer_views" doc:"Views that Trino runs as their creator may read the covered tables."`
	Nested            bool `json:"nested" doc:"The mask also covers the nested fields whose path ends in the column. A mask without it gets it when created again."`
}

// LiftRestrictionsHeader with the value "true" allows a rename even if masks and filters would stop applying to the table or view. The
// caller must have the permission to drop those masks and filters.
const LiftRestrictionsHeader = "Floeberg-Lift-Restrictions"

// Coverage is the effect of a restriction on the tables and views that the caller may load.
type Coverage struct {
	Covered    NameSample `json:"covered" doc:"They have or had the column."`
	Uncovered  NameSample `json:"uncovered" doc:"They never had the column."`
	Denied     NameSample `json:"denied" doc:"The restriction does not fit them, so restricted users can't read them. The cause follows each name."`
	OwnerViews NameSample `json:"owner_views" doc:"The uncovered views that Trino runs as their owner."`
	Keys       NameSample `json:"keys" doc:"The API keys that lose direct access. Their names need the permission ListKeys, or ShowGrants on the object."`
	Incomplete bool       `json:"incomplete" doc:"Some objects or keys were not checked."`

	NestedFields   NameSample `json:"nested_fields" doc:"The nested fields that a mask covers, each with its table or view."`
	MissedFields   NameSample `json:"missed_fields" doc:"The nested fields of the column's name that the mask leaves readable, because nested is false."`
	StoppedViews   NameSample `json:"stopped_views" doc:"The views of the warehouse that run as their creator and whose query names a covered object or such a view. Trino denies them to other users. Only a create and its preview look for them."`
	BypassingViews NameSample `json:"bypassing_views" doc:"The same views, if the restriction allows them."`
	Revealing      NameSample `json:"revealing" doc:"The covered objects that are partitioned, sorted or filtered by a masked column. The cause follows each name."`
}

// NameSample has a count of objects, and some of their names. It lists up to ten names, or up to a hundred when a restriction is created.
type NameSample struct {
	Count int      `json:"count"`
	Names []string `json:"names,omitempty"`
}

func (s NameSample) text() string {
	switch text := strings.Join(s.Names, ", "); {
	case s.Count == len(s.Names):
		return cmp.Or(text, "none")
	case text == "":
		return fmt.Sprintf("%d (an administrator sees the names)", s.Count)
	default:
		return fmt.Sprintf("%s and %d more", text, s.Count-len(s.Names))
	}
}

// NeedsFutureColumn reports whether the restriction's column may be so new that its create needs ChangeRestriction.FutureColumn.
func (c *Coverage) NeedsFutureColumn() bool {
	if c == nil || c.Covered.Count+c.Denied.Count+c.MissedFields.Count > 0 {
		return false
	}
	return c.Uncovered.Count > 0 || c.Incomplete
}

// CoverageLine is one line in the human-readable description of a Coverage.
type CoverageLine struct{ Label, Text string }

// Lines describes the coverage for display. The first line, about the covered objects, is always present. Empty parts get no
// line. Lines returns nil if c is nil.
func (c *Coverage) Lines() (lines []CoverageLine) {
	if c == nil {
		return nil
	}
	add := func(label string, s NameSample) {
		if s.Count > 0 || lines == nil {
			lines = append(lines, CoverageLine{label, s.text()})
		}
	}
	add("covered", c.Covered)
	add("nested fields covered", c.NestedFields)
	add("nested fields not covered", c.MissedFields)
	add("not covered (no such column)", c.Uncovered)
	add("not covered, and run as their owner", c.OwnerViews)
	add("unreadable for restricted users", c.Denied)
	add("masked values can be inferred", c.Revealing)
	add("views that stop working for readers", c.StoppedViews)
	add("views that can reveal the data", c.BypassingViews)
	add("keys that lose direct access", c.Keys)
	if c.Incomplete {
		lines = append(lines, CoverageLine{"incomplete", "some objects or keys were not checked; list a smaller namespace or a table"})
	}
	return lines
}

// RestrictionChange is a restriction that was created or dropped.
type RestrictionChange struct {
	Restriction Restriction `json:"restriction"`
	Unchanged   bool        `json:"unchanged" doc:"The restriction existed before."`
	Updated     bool        `json:"updated,omitempty" doc:"The restriction existed before, and only allow_definer_views or nested was set."`
	Warnings    []string    `json:"warnings"`

	NoSharedTrino bool `json:"no_shared_trino,omitempty" doc:"There is no shared Trino through which restricted users could read."`
}

// RestrictionList is a page of masks and filters.
type RestrictionList struct {
	Restrictions  []Restriction `json:"restrictions"`
	Warnings      []string      `json:"warnings"`
	NextPageToken string        `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}
