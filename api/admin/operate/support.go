package operate

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

// Support collects diagnostic data.
type Support interface {
	// Gather collects the data of every node, without secrets. For a node that does not respond, it returns the reason.
	Gather(ctx context.Context) ([]management.NodeSupport, error)
}

func (a *API) gatherSupport(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.SupportBundle], error) {
	begun := time.Now().UTC()
	nodes, err := a.Cluster.Gather(ctx)
	if err != nil {
		return nil, err
	}
	return route.JSON(0, management.SupportBundle{GatheredAt: begun, Nodes: nodes})
}
