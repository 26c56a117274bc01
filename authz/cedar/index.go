package cedar

import (
	"slices"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"github.com/floeberg/floeberg/authz"
)

// index finds the policies whose heads can match a request, so that the other policies need not be evaluated. A head is a
// policy's (principal, action, resource) clause. The index is a table with one row for each principal and one column for each
// resource that a head names. Row 0 is for heads that name no principal, and column 0 is for heads that name no resource.
type index struct {
	principals map[types.EntityUID]uint32
	resources  map[types.EntityUID]uint32
	cells      map[cell][]*policy
	// children are the resources named in heads, by type and parent.
	children map[child][]string
}

// cell is a position in the index's table: a principal's row and a resource's column.
type cell struct{ principal, resource uint32 }

// child identifies the resources of one type that are directly in one parent.
type child struct {
	kind   types.EntityType
	parent string
}

func newIndex(policies []*policy) index {
	x := index{
		principals: map[types.EntityUID]uint32{}, resources: map[types.EntityUID]uint32{},
		cells: map[cell][]*policy{}, children: map[child][]string{},
	}
	for _, p := range policies {
		at := cell{}
		tree := p.syntaxTree()
		if uid, ok := headEntity(tree.Principal); ok {
			at.principal = number(x.principals, uid)
		}
		if uid, ok := headEntity(tree.Resource); ok {
			_, known := x.resources[uid]
			at.resource = number(x.resources, uid)
			if !known {
				x.addChild(uid)
			}
		}
		x.cells[at] = append(x.cells[at], p)
	}
	for _, names := range x.children {
		slices.Sort(names)
	}
	return x
}

// headEntity returns the entity that a principal or resource must equal, or be in, to match.
func headEntity(scope ast.IsScopeNode) (types.EntityUID, bool) {
	switch s := scope.(type) {
	case ast.ScopeTypeEq:
		return s.Entity, true
	case ast.ScopeTypeIn:
		return s.Entity, true
	case ast.ScopeTypeIsIn:
		return s.Entity, true
	}
	return types.EntityUID{}, false
}

func number(of map[types.EntityUID]uint32, uid types.EntityUID) uint32 {
	n, ok := of[uid]
	if !ok {
		n = uint32(len(of)) + 1
		of[uid] = n
	}
	return n
}

func (x *index) addChild(uid types.EntityUID) {
	if minNames(uid.Type) < 2 {
		return
	}
	parent, last := cutID(string(uid.ID))
	if name, ok := unescapeName(last); ok {
		in := child{uid.Type, parent}
		x.children[in] = append(x.children[in], name)
	}
}

// lines appends the numbers of the index rows that apply to a principal.
func (x *index) lines(dst []uint32, p *authz.Principal) []uint32 {
	dst = append(dst, 0)
	add := func(t types.EntityType, id string) {
		if n, ok := x.principals[types.NewEntityUID(t, types.String(id))]; ok && !slices.Contains(dst, n) {
			dst = append(dst, n)
		}
	}
	add(typeUser, p.ID)
	for _, group := range p.Groups {
		add(typeGroup, group)
	}
	if p.Tenant != "" {
		add(typeTenant, p.Tenant)
	}
	return dst
}

// columns appends the numbers of the index columns that apply to a resource. These include the columns of the resource's ancestors.
func (x *index) columns(dst []uint32, resource types.EntityUID) []uint32 {
	dst = append(dst, 0)
	for {
		if n, ok := x.resources[resource]; ok {
			dst = append(dst, n)
		}
		if resource.Type == typeCluster {
			return dst
		}
		resource = parentOf(resource)
	}
}

// candidates appends the policies that are in the given rows and columns and that cover the action.
func (x *index) candidates(dst []*policy, lines, columns []uint32, action int) []*policy {
	for _, line := range lines {
		for _, column := range columns {
			for _, p := range x.cells[cell{line, column}] {
				if p.actions.has(action) {
					dst = append(dst, p)
				}
			}
		}
	}
	return dst
}
