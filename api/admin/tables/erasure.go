package tables

import (
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/maintenance"
)

func erasureOf(e *maintenance.Erasure) *management.Erasure {
	if e == nil {
		return nil
	}
	return &management.Erasure{
		WithinSeconds: int64(e.Within / time.Second), ErasedThrough: route.OptionalTime(e.Through), BlockedBy: route.OptionalText(e.BlockedBy), Overdue: e.Overdue,
		Caveats: e.Caveats,
	}
}
