package authz

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
)

// Kind is the type of a resource.
type Kind string

// The kinds.
const (
	KindCluster   Kind = "Cluster"
	KindWarehouse Kind = "Warehouse"
	KindNamespace Kind = "Namespace"
	KindTable     Kind = "Table"
	KindView      Kind = "View"
	// KindPolicySet is the kind of a policy set. The set belongs to the warehouse in Resource.Warehouse, or to the cluster if that field is "".
	KindPolicySet Kind = "PolicySet"
)

// LoadAction returns the action that a principal needs to load a resource of this kind: a warehouse, a namespace, a table or a view.
func (k Kind) LoadAction() Action {
	switch k {
	case KindNamespace:
		return ActionLoadNamespace
	case KindTable:
		return ActionLoadTable
	case KindView:
		return ActionLoadView
	}
	return ActionGetConfig
}

// Resource is the object of an action. The levels of its namespace are never joined into one string, because the single level "a.b"
// must stay distinct from the two levels "a" and "b".
type Resource struct {
	Kind      Kind
	Warehouse string
	Namespace []string
	Name      string
	// Labels are the labels of a table or view. If the request is about a past version of the object, the caller sets this field. Otherwise the
	// authorizer fills it in when a policy needs labels.
	Labels *state.Labels
	// ModelLabels are the labels of the dbt model, if Name is a temporary name that dbt uses to build that model. The
	// authorizer reads them together with Labels.
	ModelLabels *state.Labels
}

// Is reports whether two resources have the same kind and name.
func (r Resource) Is(other Resource) bool {
	return r.Kind == other.Kind && r.Warehouse == other.Warehouse && r.Name == other.Name && slices.Equal(r.Namespace, other.Namespace)
}

// Parent returns the namespace, the warehouse or the cluster that directly contains the resource.
func (r Resource) Parent() Resource {
	in := r.Namespace
	if r.Kind == KindNamespace && len(in) > 0 {
		in = in[:len(in)-1]
	}
	switch {
	case r.Kind == KindWarehouse:
		return Resource{Kind: KindCluster}
	case len(in) == 0:
		return Resource{Kind: KindWarehouse, Warehouse: r.Warehouse}
	}
	return Resource{Kind: KindNamespace, Warehouse: r.Warehouse, Namespace: in}
}

// ReadLabels loads Labels and ModelLabels of a table or view from v. It returns the read set.
func (r *Resource) ReadLabels(v *state.View) ([]KeyRevision, error) {
	r.Labels, r.ModelLabels = nil, nil
	return r.ReadMissingLabels(v)
}

// ReadMissingLabels is like ReadLabels, but does not overwrite Labels or ModelLabels if they are already set.
func (r *Resource) ReadMissingLabels(v *state.View) (read []KeyRevision, err error) {
	if r.Kind != KindTable && r.Kind != KindView {
		return nil, nil
	}
	labelsOf := func(name string) (*state.Labels, error) {
		labels, revision, err := v.Labels(r.Warehouse, r.Namespace, name)
		if err != nil {
			return nil, err
		}
		read = append(read, NewKeyRevision(v, state.LabelsKey(r.Warehouse, r.Namespace, name), revision))
		return labels, nil
	}
	if r.Labels == nil {
		r.Labels, err = labelsOf(r.Name)
		if err != nil {
			return nil, err
		}
	}
	if model := state.DbtModel(r.Name); model != "" && r.ModelLabels == nil {
		r.ModelLabels, err = labelsOf(model)
	}
	return read, err
}

// Model returns the dbt model that dbt is building under r's temporary name. The returned resource has the merged labels of the model and of
// r. If r's name is not one of dbt's temporary names, Model returns false.
func (r Resource) Model() (Resource, bool) {
	model := Resource{Kind: r.Kind, Warehouse: r.Warehouse, Namespace: r.Namespace, Name: state.DbtModel(r.Name)}
	if r.Labels != nil && r.ModelLabels != nil {
		model.Labels = state.MergeLabels(r.Labels, r.ModelLabels)
	}
	return model, model.Name != ""
}

// String returns the resource in the form that messages use.
func (r Resource) String() string {
	switch r.Kind {
	case KindWarehouse:
		return "warehouse " + r.Warehouse
	case KindNamespace:
		return "namespace " + strings.Join(r.Namespace, ".")
	case KindTable:
		return "table " + strings.Join(r.Namespace, ".") + "." + r.Name
	case KindPolicySet:
		if r.Warehouse == "" {
			return "the policies of the cluster"
		}
		return "the policies of warehouse " + r.Warehouse
	case KindView:
		return "view " + strings.Join(r.Namespace, ".") + "." + r.Name
	}
	return "the cluster"
}
