package folders

import (
	"google.golang.org/protobuf/proto"

	"bytes"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// OnClaim sets the callback that decides whether the caller may take over the files under a claim. Without a callback, no caller may.
func (x *Index) OnClaim(mayTake func(claims.Claim) (bool, error)) { x.mayTake = mayTake }

// MayTake reports whether the caller may take over a canonical directory or file. It checks each claim that
// overlaps the location, except the claims of the table with the id own.
func (x *Index) MayTake(location string, own []byte) (bool, error) {
	root, _ := x.wh.rootOf(location)
	found, err := claims.Around(x.plan.View, claims.Indexed(root), location)
	if err != nil {
		return false, err
	}
	var last *state.Claim // A job that rebuilds a table at one location leaves many equal claims.
	for _, c := range found {
		if bytes.Equal(c.TableID, own) || (c.Kind == state.ClaimKind_CLAIM_KIND_LEFT && proto.Equal(c.Claim, last)) {
			continue
		}
		if x.mayTake == nil {
			return false, nil
		}
		last = c.Claim
		if allowed, err := x.mayTake(c); err != nil || !allowed {
			return false, err
		}
	}
	return true, nil
}

// RequireTakeable refuses a location if MayTake returns false. The refusal does not name the claim's table, which may be hidden from the caller.
func (x *Index) RequireTakeable(location string, own []byte) error {
	if allowed, err := x.MayTake(location, own); err != nil || allowed {
		return err
	}
	return ledger.Refuse(ledger.KindForbiddenLocation, "Forbidden: another table has left files at, above or below %q, and you may not read it without a mask or filter; "+
		"choose another location, or ask a writer who may read that table", usertext.Excerpt(location))
}
