package authz

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
)

// Level is how much a grant allows. Its values are stored in grant records, so they must not change.
type Level string

// The grant levels. cedar/grants.cedar lists the actions that each level allows.
const (
	LevelRead  Level = "read"
	LevelWrite Level = "write"
	LevelOwn   Level = "own"
)

// Levels returns the levels in ascending order. Each level includes the permissions of the lower ones.
func Levels() []Level { return []Level{LevelRead, LevelWrite, LevelOwn} }

// Rank returns the position of the level in Levels, or -1 if it is unknown.
func (l Level) Rank() int { return slices.Index(Levels(), l) }

// Each holder starts with one of these prefixes. An API key has no prefix of its own: its holder is HolderUser, followed by the id
// of the key's principal.
const (
	HolderGroup = "group:"
	HolderUser  = "user:"
)

// Holders returns all holders that stand for the principal. A grant to any of these holders is a grant to the principal.
func (p *Principal) Holders() []string {
	out := make([]string, 0, len(p.Groups)+2)
	for _, group := range p.Groups {
		out = append(out, HolderGroup+group)
	}
	if id := p.NameID(); id != "" {
		out = append(out, HolderUser+id)
	}
	return append(out, HolderUser+p.ID)
}

// Grant gives a holder (a group, a user or an API key) an access level on a named resource and everything below it.
type Grant struct {
	Level Level
	// Holder begins with HolderGroup or HolderUser.
	Holder string
	// KeyName is the name of the holder if that is an API key.
	KeyName string
	// On is a warehouse, a namespace or a table. A table and a view can't have the same name, so KindTable stands for both.
	On Resource
	// Tenant limits a group's grant to the members in that tenant. It is "" if there is no limit.
	Tenant string
	// KeyRevision identifies the record that the grant was read from.
	KeyRevision KeyRevision
}

// Reaches reports whether the grant has no tenant, or the same tenant as the principal. It does not check the holder.
func (g Grant) Reaches(p *Principal) bool { return g.Tenant == "" || g.Tenant == p.Tenant }

// GrantName returns the key of a holder's grants on the resource.
func (r Resource) GrantName(holder string) state.GrantName {
	return state.GrantName{Warehouse: r.Warehouse, Holder: holder, Namespace: r.Namespace, Entry: r.Name}
}

// GrantedOn returns the resource that a grant record refers to. It is the inverse of Resource.GrantName.
func GrantedOn(n state.GrantName) Resource {
	r := Resource{Kind: KindWarehouse, Warehouse: n.Warehouse, Namespace: n.Namespace, Name: n.Entry}
	switch {
	case n.Entry != "":
		r.Kind = KindTable
	case len(n.Namespace) > 0:
		r.Kind = KindNamespace
	}
	return r
}

// Covers reports whether a grant on r also applies to other. Both resources must be in the same warehouse.
func (r Resource) Covers(other Resource) bool {
	if r.Name != "" {
		return r.Name == other.Name && slices.Equal(r.Namespace, other.Namespace)
	}
	return len(r.Namespace) <= len(other.Namespace) && slices.Equal(r.Namespace, other.Namespace[:len(r.Namespace)])
}
