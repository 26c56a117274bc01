package cedar

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
	"github.com/cedar-policy/cedar-go/x/exp/eval"

	"github.com/floeberg/floeberg/fsm/state"
)

// nameSet is a set of names of listing entries. It covers the entries for which an expression is true. Comparing a name is far cheaper than
// calling the Cedar library, which needs an entity for each entry.
type nameSet struct {
	// match reports whether a name is in the set; nil matches all names.
	match func(name string) bool
	// exact is true if the set fully decides the expression: the expression holds for every name in the set, and can't fail to evaluate for
	// any name. If exact is false, the library must evaluate the expression for each name in the set.
	exact bool
	// ranges contain all names in the set.
	ranges []state.NameRange
}

var (
	everyName    = []state.NameRange{{}}
	allNames     = nameSet{exact: true, ranges: everyName}
	noNames      = nameSet{exact: true, match: func(string) bool { return false }}
	unknownNames = nameSet{ranges: everyName}
)

func (a nameSet) has(name string) bool { return a.match == nil || a.match(name) }

func (a nameSet) and(b nameSet) nameSet {
	out := nameSet{exact: a.exact && b.exact, ranges: intersectRanges(a.ranges, b.ranges), match: b.match}
	if a.match != nil {
		out.match = func(name string) bool { return a.match(name) && b.has(name) }
	}
	return out
}

func (a nameSet) or(b nameSet) nameSet {
	out := nameSet{exact: a.exact && b.exact, ranges: mergeRanges(slices.Concat(a.ranges, b.ranges))}
	if a.match != nil && b.match != nil {
		out.match = func(name string) bool { return a.match(name) || b.match(name) }
	}
	return out
}

func (a nameSet) not() nameSet {
	switch {
	case !a.exact:
		return unknownNames
	case a.match == nil:
		return noNames
	case len(a.ranges) == 0:
		return allNames
	}
	return nameSet{match: func(name string) bool { return !a.match(name) }, exact: true, ranges: everyName}
}

// listing evaluates expressions for all entries of a listing at once.
type listing struct {
	entries child
	// env has one sample entry as its resource. The sample stands for all entries of the listing.
	env eval.Env
}

// names returns the names of the entries for which an expression holds.
func (l listing) names(n ast.IsNode) nameSet {
	switch n := n.(type) {
	case ast.NodeTypeAnd:
		left := l.names(n.Left)
		if left.exact && len(left.ranges) == 0 {
			return left // the right side is not evaluated, so it can't fail
		}
		return left.and(l.names(n.Right))
	case ast.NodeTypeOr:
		left := l.names(n.Left)
		if left.exact && left.match == nil {
			return left
		}
		return left.or(l.names(n.Right))
	case ast.NodeTypeNot:
		return l.names(n.Arg).not()
	case ast.NodeTypeNotEquals:
		return l.names(ast.NodeTypeEquals(n)).not()
	case ast.NodeTypeEquals:
		a, b := n.Left, n.Right
		if l.identifies(b) {
			a, b = b, a
		}
		if v := l.value(b); v != nil && l.identifies(a) {
			return l.namesEqualTo(a, v)
		}
	case ast.NodeTypeContains:
		if set, ok := l.value(n.Left).(types.Set); ok && l.identifies(n.Right) {
			return l.namesEqualTo(n.Right, set.Slice()...)
		}
	case ast.NodeTypeLike:
		if l.isName(n.Arg) {
			return matchPattern(n.Value)
		}
	case ast.NodeTypeIsIn:
		return l.names(n.NodeTypeIs).and(l.names(ast.NodeTypeIn{BinaryNode: ast.BinaryNode{Left: n.Left, Right: n.Entity}}))
	case ast.NodeTypeIn:
		v := l.value(n.Right)
		if v == nil || !isResource(n.Left) {
			break
		}
		// "entry in X" is true if the entry's parent is in X, or if the entry itself is X.
		n.Left = ast.NodeValue{Value: parentOf(l.env.Resource.(types.EntityUID))}
		if set, ok := v.(types.Set); ok {
			return l.names(n).or(l.namesEqualTo(ast.NodeTypeVariable{Name: "resource"}, set.Slice()...))
		}
		return l.names(n).or(l.namesEqualTo(ast.NodeTypeVariable{Name: "resource"}, v))
	}
	switch {
	case !l.isShared(n):
		return unknownNames
	case l.value(n) == types.True:
		return allNames
	case l.value(n) == types.False:
		return noNames
	}
	return nameSet{match: noNames.match} // it fails
}

// value returns an expression's value if that value is the same for all entries. It returns nil if the value differs between
// entries, or if the expression can't be evaluated.
func (l listing) value(n ast.IsNode) types.Value {
	if !l.isShared(n) {
		return nil
	}
	v, err := eval.Eval(n, l.env)
	if err != nil {
		return nil
	}
	return v
}

// isShared reports whether an expression has the same value for all entries. Such an expression uses no labels. Of the resource,
// it uses only the type and the attributes that all entries share.
func (l listing) isShared(n ast.IsNode) bool {
	shared := true
	ast.Inspect(ast.NewNode(n), func(n ast.IsNode) bool {
		switch n := n.(type) {
		case ast.NodeTypeVariable:
			shared = shared && !isResource(n)
		case ast.NodeTypeAccess:
			shared = shared && n.Value != labelsAttribute
			return l.isName(n) || !isResource(n.Arg)
		case ast.NodeTypeHas:
			return !isResource(n.Arg)
		case ast.NodeTypeIs:
			return !isResource(n.Left)
		}
		return true
	})
	return shared
}

// identifies reports whether an expression is the resource or its name.
func (l listing) identifies(n ast.IsNode) bool { return isResource(n) || l.isName(n) }

func isResource(n ast.IsNode) bool {
	v, ok := n.(ast.NodeTypeVariable)
	return ok && v.Name == "resource"
}

// isName reports whether an expression evaluates to the resource's name. In a listing of top-level namespaces, resource.top also
// evaluates to the name.
func (l listing) isName(n ast.IsNode) bool {
	a, ok := n.(ast.NodeTypeAccess)
	return ok && isResource(a.Arg) && (a.Value == "name" ||
		a.Value == "top" && l.entries.kind == typeNamespace && strings.IndexByte(l.entries.parent, '/') < 0)
}

// namesEqualTo returns the names of the entries for which the expression n equals one of the values. The expression must be the resource or
// the resource's name; see listing.identifies.
func (l listing) namesEqualTo(n ast.IsNode, values ...types.Value) nameSet {
	var names []string
	for _, v := range values {
		switch v := v.(type) {
		case types.String:
			if l.isName(n) {
				names = append(names, string(v))
			}
		case types.EntityUID:
			parent, last := cutID(string(v.ID))
			name, ok := unescapeName(last)
			if ok && isResource(n) && l.entries == (child{v.Type, parent}) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	out := nameSet{exact: true, match: func(name string) bool {
		_, found := slices.BinarySearch(names, name)
		return found
	}}
	for _, name := range names {
		out.ranges = append(out.ranges, state.OneName(name))
	}
	out.ranges = mergeRanges(out.ranges)
	return out
}

func matchPattern(p types.Pattern) nameSet {
	out := nameSet{match: func(name string) bool { return p.Match(types.String(name)) }, exact: true, ranges: everyName}
	// If the pattern begins with literal text, all matching names have that prefix. The library exposes a pattern's parts only as JSON.
	var parts []json.RawMessage
	var first struct{ Literal string }
	data, err := p.MarshalJSON()
	if err == nil && json.Unmarshal(data, &parts) == nil && len(parts) > 0 && json.Unmarshal(parts[0], &first) == nil && first.Literal != "" {
		out.ranges = []state.NameRange{state.NamesWith(first.Literal)}
	}
	return out
}

// mergeRanges sorts ranges and joins those that overlap or touch.
func mergeRanges(all []state.NameRange) []state.NameRange {
	slices.SortFunc(all, func(a, b state.NameRange) int { return cmp.Compare(a.From, b.From) })
	out := all[:0]
	for _, r := range all {
		last := len(out) - 1
		switch {
		case last < 0 || out[last].To != "" && out[last].To < r.From:
			out = append(out, r)
		case out[last].To != "" && (r.To == "" || r.To > out[last].To):
			out[last].To = r.To
		}
	}
	return out
}

// intersectRanges returns the overlaps of two lists of ranges.
func intersectRanges(a, b []state.NameRange) []state.NameRange {
	var out []state.NameRange
	for i, j := 0, 0; i < len(a) && j < len(b); {
		r := state.NameRange{From: max(a[i].From, b[j].From), To: a[i].To}
		aFirst := a[i].To != "" && (b[j].To == "" || a[i].To < b[j].To)
		if !aFirst {
			r.To = b[j].To
		}
		if r.To == "" || r.From < r.To {
			out = append(out, r)
		}
		if aFirst {
			i++
		} else {
			j++
		}
	}
	return out
}
