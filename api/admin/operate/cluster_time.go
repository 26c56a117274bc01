package operate

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

// Timekeeping shows and sets the cluster's time.
type Timekeeping interface {
	// Time compares the cluster's time with the clocks of the voters.
	Time(ctx context.Context) (*management.ClusterTime, error)
	// SetTime sets the cluster's time from the voters' clocks, and repairs stored timestamps that lie in the future.
	SetTime(ctx context.Context) (*management.TimeChange, error)
}

func (a *API) showTime(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.ClusterTime], error) {
	return route.JSONReply(a.Cluster.Time(ctx))
}

func (a *API) setTime(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.TimeChange], error) {
	return route.JSONReply(a.Cluster.SetTime(ctx))
}
