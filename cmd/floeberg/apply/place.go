package apply

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// The kinds of places. A table and a view can't have the same name, and grants treat both alike. So kindTable stands for both.
const (
	kindCluster   = "cluster"
	kindWarehouse = "warehouse"
	kindNamespace = "namespace"
	kindTable     = "table"
)

// place is the cluster, warehouse, namespace or table that a section of a file describes.
type place struct {
	kind, warehouse string
	path            client.Name
}

func placeOf(on management.GrantPlace) place {
	if on.Kind == string(client.KindView) {
		on.Kind = kindTable
	}
	return place{on.Kind, on.Warehouse, on.Path}
}

// String returns the header of the place's section.
func (p place) String() string {
	header := p.kind
	for _, key := range []string{p.warehouse, p.path.String()} {
		if key != "" {
			header += "." + formatKey(key)
		}
	}
	return "[" + header + "]"
}

// compare orders places so that a parent comes before its children.
func (p place) compare(other place) int {
	return cmp.Or(cmp.Compare(p.warehouse, other.warehouse), slices.Compare(p.path, other.path), cmp.Compare(p.kind, other.kind))
}

func (p place) is(other place) bool { return p.compare(other) == 0 }

// parent returns the namespace or warehouse that contains a namespace or table.
func (p place) parent() place {
	if len(p.path) == 1 {
		return place{kindWarehouse, p.warehouse, nil}
	}
	return place{kindNamespace, p.warehouse, p.path[:len(p.path)-1]}
}

// covers reports whether the permissions on p also apply to other.
func (p place) covers(other place) bool {
	return p.kind == kindCluster || (p.warehouse == other.warehouse && p.resource().Covers(other.resource()))
}

// claims reports whether a section for the place p manages the grants and restrictions on the other place.
func (p place) claims(other place) bool {
	return p.is(other) || (p.kind == kindNamespace && p.covers(other))
}

// claimants returns all places that claim p, the outermost first. The last one is p.
func (p place) claimants() (all []place) {
	for depth := 1; depth < len(p.path); depth++ {
		all = append(all, place{kindNamespace, p.warehouse, p.path[:depth]})
	}
	return append(all, p)
}

func (p place) resource() authz.Resource {
	r := authz.Resource{Kind: authz.KindNamespace, Warehouse: p.warehouse, Namespace: p.path}
	switch p.kind {
	case kindCluster:
		r.Kind = authz.KindPolicySet
	case kindWarehouse:
		r.Kind = authz.KindWarehouse
	case kindTable:
		r.Kind = authz.KindTable
		r.Namespace, r.Name = p.path.Split()
	}
	return r
}

// requestKind returns the place's kind as API requests write it, which is "" for a warehouse.
func (p place) requestKind() string { return strings.TrimPrefix(p.kind, kindWarehouse) }

func (p place) query() url.Values {
	return url.Values{"path": {cli.PathParam(p.path)}, "kind": {p.requestKind()}}
}
