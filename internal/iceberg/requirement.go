package iceberg

import (
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// Requirement is a condition of a commit. It is immutable, so it can be checked against several versions of a table or view.
type Requirement struct {
	kind  string
	table func(base *Table) error // nil if not applicable to tables
	view  func(base *View) error  // nil if not applicable to views

	// ref and snapshotID are set only for assert-ref-snapshot-id.
	ref        string
	snapshotID *int64
}

// IsCreate reports whether a commit creates a table or view, that is, whether it has the
// requirement assert-create.
func IsCreate(reqs []Requirement) bool {
	for _, r := range reqs {
		if r.kind == "assert-create" {
			return true
		}
	}
	return false
}

// requirementParsers maps each requirement type to its parser.
var requirementParsers = map[string]func(*jsonread.Reader) Requirement{
	"assert-create":                     readAssertCreate,
	"assert-table-uuid":                 readAssertTableUUID,
	"assert-view-uuid":                  readAssertViewUUID,
	"assert-ref-snapshot-id":            readAssertRef,
	"assert-last-assigned-field-id":     assertID("last-assigned-field-id", "last assigned field id", func(t *Table) int { return t.lastColumnID }),
	"assert-current-schema-id":          assertID("current-schema-id", "current schema", func(t *Table) int { return t.currentSchemaID }),
	"assert-last-assigned-partition-id": assertID("last-assigned-partition-id", "last assigned partition id", func(t *Table) int { return t.lastPartitionID }),
	"assert-default-spec-id":            assertID("default-spec-id", "default partition spec", func(t *Table) int { return t.defaultSpecID }),
	"assert-default-sort-order-id":      assertID("default-sort-order-id", "default sort order", func(t *Table) int { return t.defaultSortOrderID }),
}

// maxRequirements limits the requirements of a commit. It leaves room for one requirement for each ref that a commit may change, plus others.
const maxRequirements = 20_000

// ParseRequirements parses the requirements of a table or view commit. It accepts a
// missing or null array.
func ParseRequirements(raw []byte) ([]Requirement, error) {
	elems, err := parseArray(raw, "requirements")
	if err != nil {
		return nil, err
	}
	if len(elems) > maxRequirements {
		return nil, formaterr.Invalidf("Too many requirements: a commit can have at most %d", maxRequirements)
	}
	reqs := make([]Requirement, 0, len(elems))
	for _, elem := range elems {
		r := jsonread.Object(elem, "update requirement")
		if r.Err == nil && !r.Has("type") {
			return nil, formaterr.Invalidf("Cannot parse update requirement. Missing field: type")
		}
		kind := r.String("type")
		if r.Err != nil {
			return nil, r.Err
		}
		parse, ok := requirementParsers[strings.ToLower(kind)]
		if !ok {
			return nil, formaterr.Invalidf("Unrecognized update requirement. Cannot convert to json: %s", jsonread.Excerpt([]byte(kind)))
		}
		req := parse(r)
		if r.Err != nil {
			return nil, r.Err
		}
		req.kind = strings.ToLower(kind)
		reqs = append(reqs, req)
	}
	return reqs, nil
}

// parseArray parses an array of a request into its raw elements.
func parseArray(raw []byte, what string) ([][]byte, error) {
	if len(raw) == 0 {
		return nil, nil
	}
	raw, err := jsonread.Compact(raw)
	if err != nil || jsonread.IsNull(raw) {
		return nil, err
	}
	r := &jsonread.Reader{}
	elems := r.ToArray(what, raw)
	return elems, r.Err
}

// CheckRequirements checks requirements against a table. The base is nil if the table
// does not exist.
func CheckRequirements(base *Table, reqs []Requirement) error {
	for _, r := range reqs {
		if r.table == nil {
			return formaterr.Invalidf("Cannot validate %s against a table", r.kind)
		}
		if err := r.table(base); err != nil {
			return err
		}
	}
	return nil
}

// CheckViewRequirements checks requirements against a view. The base is nil if the view
// does not exist.
func CheckViewRequirements(base *View, reqs []Requirement) error {
	for _, r := range reqs {
		if r.view == nil {
			return formaterr.Invalidf("Cannot validate %s against a view", r.kind)
		}
		if err := r.view(base); err != nil {
			return err
		}
	}
	return nil
}

func readAssertCreate(*jsonread.Reader) Requirement {
	return Requirement{
		table: func(base *Table) error {
			if base != nil {
				return formaterr.Unmetf("table already exists")
			}
			return nil
		},
		view: func(base *View) error {
			if base != nil {
				return formaterr.Unmetf("view already exists")
			}
			return nil
		},
	}
}

var errNoTable = formaterr.Unmetf("table does not exist")

func readAssertTableUUID(r *jsonread.Reader) Requirement {
	uuid := r.String("uuid")
	return Requirement{table: func(base *Table) error {
		if base == nil {
			return errNoTable
		}
		if !strings.EqualFold(base.uuid, uuid) {
			return formaterr.Unmetf("UUID does not match: expected %s != %s", base.uuid, uuid)
		}
		return nil
	}}
}

func readAssertViewUUID(r *jsonread.Reader) Requirement {
	uuid := r.String("uuid")
	return Requirement{view: func(base *View) error {
		if base == nil {
			return formaterr.Unmetf("view does not exist")
		}
		if !strings.EqualFold(base.uuid, uuid) {
			return formaterr.Unmetf("view UUID does not match: expected %s != %s", base.uuid, uuid)
		}
		return nil
	}}
}

func readAssertRef(r *jsonread.Reader) Requirement {
	return refRequirement(r.String("ref"), r.OptLong("snapshot-id"))
}

// refRequirement requires that a branch or tag points to the expected snapshot. If expected is nil, the branch or tag must not exist.
func refRequirement(name string, expected *int64) Requirement {
	return Requirement{ref: name, snapshotID: expected, table: func(base *Table) error {
		var refs []namedRef
		if base != nil {
			refs = base.refs
		}
		i, ok := findRef(refs, name)
		switch {
		case !ok && expected == nil:
			return nil
		case !ok:
			return formaterr.Unmetf("branch or tag %s is missing, expected %d", name, *expected)
		case expected == nil:
			return formaterr.Unmetf("%s %s was created concurrently", refs[i].Type, name)
		case refs[i].SnapshotID != *expected:
			return formaterr.Unmetf("%s %s has changed: expected id %d != %d", refs[i].Type, name, *expected, refs[i].SnapshotID)
		}
		return nil
	}}
}

// assertID returns the parser of a requirement that compares one id.
func assertID(member, what string, actual func(*Table) int) func(*jsonread.Reader) Requirement {
	return func(r *jsonread.Reader) Requirement {
		expected := r.Int(member)
		return Requirement{table: func(base *Table) error {
			if base == nil {
				return errNoTable
			}
			if n := actual(base); n != expected {
				return formaterr.Unmetf("%s changed: expected id %d != %d", what, expected, n)
			}
			return nil
		}}
	}
}
