package access

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

func showIdempotencyKey(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.IdempotencyKey], error) {
	applied, err := c.HasApplied(ctx, c.Param("uuid"))
	return route.JSONReply(&management.IdempotencyKey{Applied: applied}, err)
}
