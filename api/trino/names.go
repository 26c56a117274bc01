package trino

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// object is the namespace, table or view that a name from Trino refers to. A missing table or view counts as a table.
type object struct {
	authz.Resource
	exists bool
}

func (o object) isView() bool { return o.Kind == authz.KindView }

// as returns the object's resource with the given kind.
func (o object) as(kind authz.Kind) authz.Resource {
	o.Kind = kind
	return o.Resource
}

func (q *request) warehouse(n name) authz.Resource {
	return authz.Resource{Kind: authz.KindWarehouse, Warehouse: q.mapping.Warehouses[n.Catalog]}
}

// literally returns the resource with exactly this name, without a lookup. If the Trino catalog maps to no warehouse, it returns the zero
// Resource.
func (q *request) literally(n name) authz.Resource {
	r := q.warehouse(n)
	if r.Warehouse == "" {
		return authz.Resource{}
	}
	if n.Schema != "" {
		r.Kind, r.Namespace = authz.KindNamespace, strings.Split(n.Schema, ".")
		if r.Name = n.Table; r.Name != "" {
			r.Kind = authz.KindTable
		}
	}
	return r
}

// namespace resolves a Trino schema to a namespace, ignoring case. Trino sends names in lower case, and may be configured to
// match the catalog's names case-insensitively.
func (q *request) namespace(n name) (object, error) {
	o := object{q.warehouse(n), true}
	o.Kind = authz.KindNamespace
	levels := strings.Split(n.Schema, ".")
	if catalog.CheckPath(catalog.NamespaceObject, levels) != nil {
		return o, deniedName
	}
	for _, level := range levels {
		if level != strings.TrimSpace(level) {
			return o, deniedName // Trino would drop the space, and reach another namespace.
		}
		found, err := q.childSpellings(o.Resource, level)
		switch {
		case err != nil:
			return o, err
		case len(found) > 1:
			return o, deniedAmbiguous
		case len(found) == 1:
			level = found[0]
		default:
			o.exists = false
		}
		o.Namespace = append(o.Namespace, level)
	}
	return o, nil
}

// foldedNames maps a case-folded name to the names that have this folded form.
type foldedNames map[string][]string

// childSpellings returns the names of the child namespaces that equal the given name, ignoring case. For a request with many
// schemas, it scans the children of each parent once.
func (q *request) childSpellings(parent authz.Resource, of string) ([]string, error) {
	keys := state.ChildNamespaces(parent.Warehouse, parent.Namespace)
	if q.children == nil {
		return q.spellings(keys, of)
	}
	names := q.children[string(keys.Start)]
	if names == nil {
		names = foldedNames{}
		var failed error
		err := q.state.Scan(keys, func(key []byte, _ state.Value) bool {
			var name string
			name, failed = state.NameIn(keys, key)
			folded := strings.Map(foldSpelling, name)
			names[folded] = append(names[folded], name)
			return failed == nil
		})
		if err = cmp.Or(err, failed); err != nil {
			return nil, ledger.Unreadable(err)
		}
		q.children[string(keys.Start)] = names
	}
	return names[strings.Map(foldSpelling, of)], nil
}

// foldSpelling returns the same character for all spellings of r.
func foldSpelling(r rune) rune { return slices.Min(cases(r)) }

// relation finds a table or a view. It returns a denial if the namespace does not exist.
func (q *request) relation(n name) (object, error) {
	in, err := q.namespace(n)
	switch {
	case err != nil:
		return in, err
	case !in.exists:
		return in, deniedMissing
	case n.Table == "":
		return in, deniedName
	}
	return q.relationIn(in.Resource, n.Table)
}

func (q *request) relationIn(in authz.Resource, table string) (object, error) {
	o := object{Resource: in}
	o.Kind, o.Name = authz.KindTable, table
	for kind, keys := range relationKeys(in) {
		found, err := q.spellings(keys, table)
		switch {
		case err != nil:
			return o, err
		case len(found) > 1, len(found) == 1 && o.exists:
			return o, deniedAmbiguous
		case len(found) == 1:
			o.Kind, o.Name, o.exists = kind, found[0], true
		}
	}
	return o, nil
}

// existing looks up a table or view, and returns a denial if the object is missing. Trino loads an object before it asks for authorization,
// so a missing object must have just been renamed or dropped. The permissions on the old name can't be used, because they no longer apply
// to the object that Trino has loaded.
func (q *request) existing(n name) (object, error) {
	o, err := q.relation(n)
	if err == nil && !o.exists {
		err = deniedMissing
	}
	return o, err
}

func relationKeys(in authz.Resource) map[authz.Kind]state.KeyRange {
	return map[authz.Kind]state.KeyRange{
		authz.KindTable: state.TablesOf(in.Warehouse, in.Namespace), authz.KindView: state.ViewsOf(in.Warehouse, in.Namespace),
	}
}

// eachRelation calls fn for each table and view of a namespace, until fn returns an error.
func (q *request) eachRelation(in authz.Resource, fn func(kind authz.Kind, name string) error) (failed error) {
	for kind, keys := range relationKeys(in) {
		err := q.state.Scan(keys, func(key []byte, _ state.Value) bool {
			var found string
			if found, failed = state.NameIn(keys, key); failed == nil {
				failed = fn(kind, found)
			}
			return failed == nil
		})
		if err != nil {
			return ledger.Unreadable(err)
		}
		if failed != nil {
			break
		}
	}
	return failed
}

// fewNames is the number of names up to which a scan is cheaper than another seek.
const fewNames = 16

// spellings returns the names in a key range that equal the given name, ignoring case.
func (q *request) spellings(keys state.KeyRange, of string) ([]string, error) {
	return q.spellingsAfter(keys, "", []rune(of))
}

// spellingsAfter returns the names that begin with prefix, and whose remainder equals rest if case is ignored. If many names
// share the prefix, it recurses on each case variant of the next character. So its cost does not depend on the size of the range.
func (q *request) spellingsAfter(keys state.KeyRange, prefix string, rest []rune) (found []string, failed error) {
	names := 0
	err := q.state.Scan(state.KeysIn(keys, state.NamesWith(prefix)), func(key []byte, _ state.Value) bool {
		var name string
		if name, failed = state.NameIn(keys, key); failed == nil && slices.EqualFunc(rest, []rune(name[len(prefix):]), isSpelling) {
			found = append(found, name)
		}
		names++
		return failed == nil && names <= fewNames
	})
	if err = cmp.Or(err, failed); err != nil {
		return nil, ledger.Unreadable(err)
	}
	if names <= fewNames || len(rest) == 0 { // With an empty rest, only the prefix itself can match, and it sorts first.
		return found, nil
	}
	found = nil
	for _, spelling := range cases(rest[0]) {
		more, err := q.spellingsAfter(keys, prefix+string(spelling), rest[1:])
		if err != nil {
			return nil, err
		}
		found = append(found, more...)
	}
	return found, nil
}

func isSpelling(of, r rune) bool { return of == r || slices.Contains(cases(of), r) }

// cases returns the characters that equal r in Java's case-insensitive comparison.
func cases(r rune) []rune {
	first := types.FoldRune(r)
	out := []rune{first}
	for other := unicode.SimpleFold(first); other != first; other = unicode.SimpleFold(other) {
		out = append(out, other)
	}
	if first == 'i' {
		out = append(out, 'İ', 'ı')
	}
	if !slices.Contains(out, r) {
		out = append(out, r)
	}
	return out
}

// checkNew denies a new schema, table or view name that contains a slash, a backslash, $ or @. Trino inserts the name
// into a storage location without escaping it, and $ and @ have special meanings in table names.
func checkNew(level string) error {
	if strings.ContainsAny(level, `/\$@`) {
		return deniedName
	}
	return nil
}
