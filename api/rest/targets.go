package rest

import (
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/ops/audit"
)

// The functions of this file are values of serve.Route.Targets.

// entryResource is tableResource or viewResource.
type entryResource func(*serve.Call, catalog.Identifier) authz.Resource

func createdNamespace(c *serve.Call) []serve.Target {
	req, err := serve.Parsed(c, wire.ParseCreateNamespace)
	if err != nil {
		return nil
	}
	return []serve.Target{{Object: c.AuditResource(namespaceResource(c, req.Namespace))}}
}

func created(resource entryResource) func(*serve.Call) []serve.Target {
	return func(c *serve.Call) []serve.Target {
		return []serve.Target{{Object: c.AuditResource(resource(c, catalog.Identifier{Namespace: c.Namespace, Name: c.NameInBody()}))}}
	}
}

func createdTable(c *serve.Call) []serve.Target {
	req, err := serve.Parsed(c, wire.ParseCreateTable)
	if err != nil {
		return created(tableResource)(c) // an invalid body may still have a name
	}
	target := serve.Target{Object: c.AuditResource(tableResource(c, catalog.Identifier{Namespace: c.Namespace, Name: req.Name}))}
	if req.StageCreate {
		target.Mode = audit.Staged
	}
	return []serve.Target{target}
}

func registeredTable(c *serve.Call) []serve.Target {
	out := created(tableResource)(c)
	if req, err := serve.Parsed(c, wire.ParseRegisterTable); err == nil && req.Overwrite {
		out[0].Mode = audit.Overwrite
	}
	return out
}

func droppedTable(c *serve.Call) []serve.Target {
	out := []serve.Target{{Object: c.AuditResource(onTable(c))}}
	if purge, err := purgeRequested(c); err == nil && purge {
		out[0].Mode = audit.Purge
	}
	return out
}

func renamed(resource entryResource) func(*serve.Call) []serve.Target {
	return func(c *serve.Call) []serve.Target {
		from, to, err := parseRename(c)
		if err != nil {
			return nil
		}
		after := c.AuditResource(resource(c, to))
		return []serve.Target{{Object: c.AuditResource(resource(c, from)), To: &after}}
	}
}

func committedTables(c *serve.Call) []serve.Target {
	changes, err := serve.Parsed(c, wire.ParseTransaction)
	if err != nil {
		return nil
	}
	out := make([]serve.Target, len(changes))
	for i, change := range changes {
		out[i].Object = c.AuditResource(tableResource(c, catalog.Identifier{Namespace: change.Namespace, Name: change.Name}))
	}
	return out
}
