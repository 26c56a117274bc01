package operate

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/ledger"
)

// configTimeout is long enough for the nodes to test changed settings against external services, such as the object store.
const configTimeout = 45 * time.Second

// Config manages the settings that all nodes share.
type Config interface {
	// Show returns the settings of each member.
	Show(ctx context.Context, read ledger.Read) (*management.ConfigState, error)
	// History returns the versions, the newest first.
	History(ctx context.Context, read ledger.Read) (*management.ConfigHistory, error)
	// Change stores a new version of the settings, if all members that respond accept the version.
	Change(ctx context.Context, ch ledger.Change, q management.ConfigChange) (*management.ConfigChanged, error)
	// Rollback is like Change, but restores the values of an earlier version.
	Rollback(ctx context.Context, ch ledger.Change, q management.ConfigRollback) (*management.ConfigChanged, error)
}

// guardConfig wraps a handler of the cluster's settings. Only members of the group admin who have no tenant may change the settings, because
// the settings decide who is an admin and where backups go.
func guardConfig[Request, Response any](a *API, handle route.Handler[Request, Response]) route.Handler[Request, Response] {
	return func(ctx context.Context, c *serve.Call, payload route.Body[Request]) (*route.Reply[Response], error) {
		switch {
		case c.Route.Change && !isClusterAdmin(c):
			return nil, ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: only members of the group admin without a tenant change cluster settings, because these decide who is an admin")
		case a.Config == nil:
			return nil, serve.Unsupported("This node has no cluster settings")
		}
		return handle(ctx, c, payload)
	}
}

func (a *API) showConfig(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ConfigState], error) {
	return route.JSONReply(a.Config.Show(ctx, c.Read))
}

func (a *API) listConfigVersions(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ConfigHistory], error) {
	return route.JSONReply(a.Config.History(ctx, c.Read))
}

func (a *API) changeConfig(ctx context.Context, c *serve.Call, payload route.Body[management.ConfigChange]) (*route.Reply[management.ConfigChanged], error) {
	var q management.ConfigChange
	if err := payload.Decode(&q); err != nil {
		return nil, err
	}
	changed, err := a.Config.Change(ctx, c.Change(), q)
	return configReply(c, changed, err)
}

func (a *API) rollbackConfig(
	ctx context.Context, c *serve.Call, payload route.Body[management.ConfigRollback],
) (*route.Reply[management.ConfigChanged], error) {
	var q management.ConfigRollback
	if err := payload.Decode(&q); err != nil {
		return nil, err
	}
	changed, err := a.Config.Rollback(ctx, c.Change(), q)
	return configReply(c, changed, err)
}

// configReply builds the reply, and adds the version and the names of the changed settings to the audit record. It doesn't record
// the names from the request, because such a name could be a secret typed in the wrong place.
func configReply(c *serve.Call, changed *management.ConfigChanged, err error) (*route.Reply[management.ConfigChanged], error) {
	if err == nil {
		object := &c.Target().Object
		object.ID, object.Name = strconv.FormatUint(changed.Version, 10), strings.Join(changed.Changed, ",")
	}
	return route.JSONReply(changed, err)
}
