package audit

import (
	"cmp"
	"slices"
	"strings"
)

// Resource identifies the target of an action or of a change. Its warehouse, namespace and name are separate fields.
type Resource struct {
	Kind      string   `json:"kind" doc:"Cluster, Warehouse, Namespace, Table, View or PolicySet; for an object also Key, Node, GossipKey, JoinToken, Login, DataKey, Backup or Task; for the holder of a grant Group, Key or User; for a mask or filter Column."`
	Warehouse string   `json:"warehouse,omitempty"`
	Namespace []string `json:"namespace,omitempty"`
	Name      string   `json:"name,omitempty"`
	ID        string   `json:"id,omitempty" doc:"The id of a key or of an offboarded user. For a backup, the id of the operation or restore."`
	Groups    []string `json:"groups,omitempty" doc:"The groups of a key. An UpdateKey has the old ones in object, and the new ones in to."`
	Rule      string   `json:"rule,omitempty" doc:"The mask and the holders of a restriction on a column, as text."`
}

// The kinds of objects that appear in audit records, but are not resources in policies.
const (
	KindKey       = "Key"
	KindNode      = "Node"
	KindGossipKey = "GossipKey"
	KindJoinToken = "JoinToken"
	KindLogin     = "Login"
	KindDataKey   = "DataKey"
	KindConfig    = "Config"
	KindBackup    = "Backup"
	KindTask      = "Task"
	KindGroup     = "Group"
	KindUser      = "User"
	KindColumn    = "Column"
)

// Path returns the levels of the namespace and the name.
func (r *Resource) Path() []string {
	if r.Name == "" {
		return r.Namespace
	}
	return append(slices.Clip(r.Namespace), r.Name)
}

// Describe returns the kind and the names of the resource for display. The parameter path is the result of Path, formatted by the caller.
func (r *Resource) Describe(path string) string {
	kind := cmp.Or(kindWords[r.Kind], strings.ToLower(r.Kind))
	name := cmp.Or(path, r.Warehouse)
	switch {
	case r.Name == "" && path != "" && r.Kind != "Namespace": // the request's body was not read
		name = "in " + path
	case name != "" && r.ID != "":
		name += " (" + r.ID + ")"
	}
	if r.Rule != "" {
		name += " " + r.Rule
	}
	if len(r.Groups) > 0 {
		name += " in " + strings.Join(r.Groups, ", ")
	}
	return strings.TrimSpace(kind + " " + cmp.Or(name, r.ID))
}

var kindWords = map[string]string{"PolicySet": "policies", KindGossipKey: "gossip key", KindJoinToken: "join token", KindDataKey: "data key"}

// isWithin reports whether the resource's path starts with levels. A single level also matches the resource's id, or the name of an API key.
func (r *Resource) isWithin(levels []string) bool {
	if r.Kind == KindKey && len(levels) == 1 {
		return levels[0] == r.ID || isName(levels[0], r.Name)
	}
	if r.Kind == KindUser && len(levels) > 0 {
		return r.isUser(strings.Join(levels, ".")) // clients split an address or an id at its dots
	}
	path := r.Path()
	return len(path) >= len(levels) && slices.Equal(path[:len(levels)], levels) || r.ID != "" && slices.Equal(levels, []string{r.ID})
}

// isUser reports whether a text is the id or the name of the user r. The holder of a grant has only an id, in the field Name. If that id has
// the form name:ISSUER#NAME, the name matches too.
func (r *Resource) isUser(text string) bool {
	if r.ID != "" {
		return text == r.ID || isName(text, r.Name)
	}
	_, name, _ := strings.Cut(r.Name, "#")
	return text == r.Name || (strings.HasPrefix(r.Name, "name:") && isName(text, name))
}
