package tables

import (
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/maintenance"
)

// visibleClones returns the clones whose names the caller may see.
func visibleClones(c *serve.Call, clones []*catalog.Claimant) (visible []*catalog.Claimant, _ error) {
	for _, clone := range clones {
		seen, err := c.Permissions().Sees(clone.Version())
		if err != nil {
			return nil, err
		}
		if seen != catalog.Invisible {
			visible = append(visible, clone)
		}
	}
	return visible, nil
}

func erasureOf(e *maintenance.Erasure) *management.Erasure {
	if e == nil {
		return nil
	}
	return &management.Erasure{
		WithinSeconds: int64(e.Within / time.Second), ErasedThrough: route.OptionalTime(e.Through), BlockedBy: route.OptionalText(e.BlockedBy), Overdue: e.Overdue,
		Caveats: e.Caveats,
	}
}
