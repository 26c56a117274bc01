package ui

import (
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/authz"
)

// kinds has the page and the rights of namespaces, tables and views.
var kinds = map[client.Kind]struct {
	path                      string
	load, label, rename, drop authz.Action
}{
	client.KindNamespace: {path: catalogPath, load: authz.ActionLoadNamespace, label: authz.ActionUpdateNamespace, drop: authz.ActionDropNamespace},
	client.KindTable:     {tablePath, authz.ActionLoadTable, authz.ActionManageLabels, authz.ActionRenameTable, authz.ActionDropTable},
	client.KindView:      {viewPath, authz.ActionLoadView, authz.ActionManageLabels, authz.ActionRenameView, authz.ActionDropView},
}

// kind returns what a page of the catalog is about. The forms that change it are below its path.
func (r *request) kind() client.Kind {
	switch {
	case strings.HasPrefix(r.URL.Path, tablePath):
		return client.KindTable
	case strings.HasPrefix(r.URL.Path, viewPath):
		return client.KindView
	}
	return client.KindNamespace
}
