package cedar

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go/types"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

// entities supplies the Cedar library with the attributes and parents of entities. It builds each entity on demand.
// Every entity except the principal is derived from its id.
type entities struct {
	principal *authz.Principal
	user      types.EntityUID
	resource  types.EntityUID
	// labels are those of the resource, or nil if they are unknown.
	labels *state.Labels
	// made caches the entities of this request, which are few.
	made []types.Entity
	// place is the parent of the resource. The field "around" holds this parent and all its ancestors. Both fields are reused for all entries of
	// a listing.
	place  types.EntityUID
	around types.EntityUIDSet
}

// Get implements types.EntityGetter.
func (e *entities) Get(uid types.EntityUID) (types.Entity, bool) {
	if uid.Type == typeAction {
		entity, ok := vocab().entities[uid]
		return entity, ok
	}
	for i := range e.made {
		if e.made[i].UID == uid {
			return e.made[i], true
		}
	}
	entity, ok := e.build(uid)
	if ok {
		e.made = append(e.made, entity)
	}
	return entity, ok
}

// setResource switches to another resource. It evicts the old and the new resource from the entity cache, and leaves their ancestors
// cached. The new resource must be evicted too, because an entity gets its labels only if it is built as the current resource.
func (e *entities) setResource(resource types.EntityUID) {
	e.made = slices.DeleteFunc(e.made, func(made types.Entity) bool { return made.UID == e.resource || made.UID == resource })
	e.resource = resource
}

func (e *entities) build(uid types.EntityUID) (types.Entity, bool) {
	switch uid.Type {
	case typeUser:
		if uid != e.user {
			return types.Entity{}, false
		}
		return e.buildUser(), true
	case typeGroup, typeTenant:
		return types.Entity{UID: uid, Attributes: types.NewRecord(withName(string(uid.ID)))}, true
	case typeCluster:
		return types.Entity{UID: uid}, true
	case typePolicySet:
		parent := types.NewEntityUID(typeCluster, clusterID)
		if name, ok := strings.CutPrefix(string(uid.ID), warehousePolicy); ok {
			parent = types.NewEntityUID(typeWarehouse, types.String(name))
		}
		return types.Entity{UID: uid, Parents: types.NewEntityUIDSet(parent)}, true
	case typeWarehouse, typeNamespace, typeTable, typeView:
		return e.buildResource(uid)
	}
	return types.Entity{}, false
}

func (e *entities) buildUser() types.Entity {
	parents := make([]types.EntityUID, 0, len(e.principal.Groups)+1)
	for _, group := range e.principal.Groups {
		parents = append(parents, types.NewEntityUID(typeGroup, types.String(group)))
	}
	attrs := withName(e.principal.Name)
	attrs["type"] = types.String(cmp.Or(e.principal.Type, authz.TypeUser))
	if e.principal.Tenant != "" {
		tenant := types.NewEntityUID(typeTenant, types.String(e.principal.Tenant))
		parents = append(parents, tenant)
		attrs["tenant"] = tenant
	}
	return types.Entity{UID: e.user, Parents: types.NewEntityUIDSet(parents...), Attributes: types.NewRecord(attrs)}
}

// buildResource builds the entity for a warehouse or for an object in a warehouse. The requested resource lists all its ancestors
// as parents, so that the library can evaluate "resource in X" in one step. Other entities list only their direct parent.
func (e *entities) buildResource(uid types.EntityUID) (types.Entity, bool) {
	names := strings.Split(string(uid.ID), "/")
	if len(names) < minNames(uid.Type) {
		return types.Entity{}, false
	}
	raw := func(i int) (string, bool) { return unescapeName(names[i]) }
	last, ok := raw(len(names) - 1)
	if !ok {
		return types.Entity{}, false
	}
	attrs := withName(last)
	if uid.Type != typeWarehouse {
		top, ok := raw(1)
		if !ok {
			return types.Entity{}, false
		}
		attrs["top"] = types.String(top)
		attrs["warehouse"] = types.NewEntityUID(typeWarehouse, types.String(names[0]))
	}
	parent := parentOf(uid)
	if uid.Type == typeTable || uid.Type == typeView {
		attrs["namespace"] = parent
		attrs[labelsAttribute] = types.False // the wrong type makes a policy fail if it uses labels that are unknown
		if uid == e.resource && e.labels != nil {
			attrs[labelsAttribute] = labelSet(e.labels.GetObject())
		}
	}
	out := types.Entity{UID: uid, Attributes: types.NewRecord(attrs)}
	if uid == e.resource {
		out.Parents = e.ancestors(parent)
	} else {
		out.Parents = types.NewEntityUIDSet(parent)
	}
	return out, true
}

// labelSet returns a Cedar set that contains each label twice: as KEY and as KEY=VALUE.
func labelSet(labels map[string]string) types.Set {
	names := make([]types.Value, 0, 2*len(labels))
	for key, value := range labels {
		names = append(names, types.String(key), types.String(key+"="+value))
	}
	return types.NewSet(names...)
}

// ancestors returns the given entity and all entities that contain it, up to the cluster.
func (e *entities) ancestors(place types.EntityUID) types.EntityUIDSet {
	if place != e.place {
		all := []types.EntityUID{place}
		for at := place; at.Type != typeCluster; {
			at = parentOf(at)
			all = append(all, at)
		}
		e.place, e.around = place, types.NewEntityUIDSet(all...)
	}
	return e.around
}

// parentOf returns the entity that directly contains a resource. The cluster contains itself.
func parentOf(uid types.EntityUID) types.EntityUID {
	switch uid.Type {
	case typeNamespace, typeTable, typeView:
		parent, _ := cutID(string(uid.ID))
		if strings.IndexByte(parent, '/') < 0 {
			return types.NewEntityUID(typeWarehouse, types.String(parent))
		}
		return types.NewEntityUID(typeNamespace, types.String(parent))
	case typePolicySet:
		if name, ok := strings.CutPrefix(string(uid.ID), warehousePolicy); ok {
			return types.NewEntityUID(typeWarehouse, types.String(name))
		}
	}
	return types.NewEntityUID(typeCluster, clusterID)
}

func withName(name string) types.RecordMap { return types.RecordMap{"name": types.String(name)} }
