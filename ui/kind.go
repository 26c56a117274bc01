package ui

import (
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/authz"
)

// kinds describes each kind of object: namespaces, tables and views. An entry has the path of the object's page, the title and columns of a
// listing, and the permission for each action. Namespaces can't be renamed or labelled.
var kinds = map[client.Kind]struct {
	path, plural                    string
	columns                         []string
	list, load, label, rename, drop authz.Action
	// update is the permission to change properties.
	update authz.Action
	// create is the additional permission that a rename needs on the namespace.
	create authz.Action
}{
	client.KindNamespace: {
		path: catalogPath, plural: "Namespaces", columns: []string{"Namespace"},
		list: authz.ActionListNamespaces, load: authz.ActionLoadNamespace, update: authz.ActionUpdateNamespace, drop: authz.ActionDropNamespace,
	},
	client.KindTable: {
		path: tablePath, plural: "Tables", columns: []string{"Table", "#Rows", "#Size", "Changed", "Labels"},
		list: authz.ActionListTables, load: authz.ActionLoadTable, label: authz.ActionManageLabels, rename: authz.ActionRenameTable, drop: authz.ActionDropTable,
		create: authz.ActionCreateTable, update: authz.ActionCommitTable,
	},
	client.KindView: {
		path: viewPath, plural: "Views", columns: []string{"View", "Changed", "Labels"},
		list: authz.ActionListViews, load: authz.ActionLoadView, label: authz.ActionManageLabels, rename: authz.ActionRenameView, drop: authz.ActionDropView,
		create: authz.ActionCreateView, update: authz.ActionReplaceView,
	},
}

// kind returns the kind of object that this catalog page shows, based on the URL path. The forms that change the object have paths below the page's
// path.
func (r *request) kind() client.Kind {
	switch {
	case strings.HasPrefix(r.URL.Path, tablePath), r.switchesTable():
		return client.KindTable
	case strings.HasPrefix(r.URL.Path, viewPath):
		return client.KindView
	}
	return client.KindNamespace
}
