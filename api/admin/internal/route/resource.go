package route

import (
	"slices"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

// OnNamed returns the resource for an object in the call's warehouse. The resource has no labels, so the authorizer looks up the labels
// that the name currently has.
func OnNamed(c *serve.Call, kind catalog.ObjectKind, path catalog.Path) authz.Resource {
	return serve.Resource(kind, c.Param("warehouse"), catalog.LabelledName{Path: path})
}

// ObjectKind parses namespace, table or view.
func ObjectKind(text string) (catalog.ObjectKind, error) {
	if kind := catalog.ObjectKind(text); slices.Contains(catalog.ObjectKinds, kind) {
		return kind, nil
	}
	return "", serve.BadRequest("Invalid kind: it must be namespace, table or view, not %q", text)
}

// OnCluster returns the cluster.
func OnCluster(*serve.Call) authz.Resource { return authz.Resource{Kind: authz.KindCluster} }

// OnWarehouse returns the warehouse that the URL path names.
func OnWarehouse(c *serve.Call) authz.Resource {
	return authz.Resource{Kind: authz.KindWarehouse, Warehouse: c.Param("warehouse")}
}

// OnTable returns the table that the URL path names.
func OnTable(c *serve.Call) authz.Resource {
	return authz.Resource{Kind: authz.KindTable, Warehouse: c.Param("warehouse"), Namespace: c.Namespace, Name: c.Name}
}

// OnNamespace returns the namespace that the URL path names.
func OnNamespace(c *serve.Call) authz.Resource {
	return authz.Resource{Kind: authz.KindNamespace, Warehouse: c.Param("warehouse"), Namespace: c.Namespace}
}

// OnWarehouseNamed returns a warehouse by its name.
func OnWarehouseNamed(name string) authz.Resource {
	return authz.Resource{Kind: authz.KindWarehouse, Warehouse: name}
}
