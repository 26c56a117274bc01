package grant

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Locate looks up the object that has the name of a mask or filter.
func Locate(v *state.View, r authz.Resource) (Place, error) { return locate(v, r) }

// holderList matches a list of holders in place of a name. A comma alone is valid, as in LDAP names.
var holderList = regexp.MustCompile(`[,; ](group|key|user):`)

// CheckHolder refuses a holder that no principal can be, and returns a warning or "".
func (g *Grants) CheckHolder(v *state.View, by authz.Principal, h Holder, listsKeys bool) (string, error) {
	if holderList.MatchString(h.ID) {
		return "", invalidHolder("%s names several holders: give each one separately", ledger.Brief(h.String()))
	}
	if h.Kind == KindGroup {
		return g.checkGroup(v, by, h.ID, listsKeys)
	}
	warnings, err := g.unseenWarnings(v, by, h)
	return strings.Join(warnings, "; "), cmp.Or(g.checkNewHolder(v, by, h), err)
}
