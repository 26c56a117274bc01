package operate

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

func (a *API) verifyCluster(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ClusterVerification], error) {
	deep, err := route.BoolParam(c, "deep")
	if err != nil {
		return nil, err
	}
	return route.JSONReply(a.Cluster.Verify(ctx, deep))
}
