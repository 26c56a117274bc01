package grant

import (
	"cmp"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

// Locate looks up the object that has the name of a mask or filter.
func Locate(v *state.View, r authz.Resource) (Place, error) { return locate(v, r) }

// CheckHolder refuses a holder that no principal can be, and returns a warning or "".
func (g *Grants) CheckHolder(v *state.View, by authz.Principal, h Holder, listsKeys bool) (string, error) {
	if h.Kind == KindGroup && listsKeys && !g.OtherMembers {
		return checkGroup(v, by, h.ID)
	}
	warnings, err := g.unseenWarnings(v, by, h)
	return strings.Join(warnings, "; "), cmp.Or(g.checkNewHolder(v, by, h), err)
}
