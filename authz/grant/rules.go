package grant

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Locate returns the Place that r names, and records in the Place whether an object exists there. Callers use it to find the object that a
// mask or filter is attached to.
func Locate(v *state.View, r authz.Resource) (Place, error) { return locate(v, r) }

// holderList matches a list of several holders, which a user may have typed in place of a single name. A comma alone does not
// indicate a list, because names may contain commas, as in LDAP.
var holderList = regexp.MustCompile(`[,; ](group|key|user):`)

// CheckHolder returns an error if h can never match a principal. Otherwise it returns a warning about h, or "".
func (g *Grants) CheckHolder(v *state.View, by authz.Principal, h Holder, listsKeys bool) (string, error) {
	if holderList.MatchString(h.ID) {
		return "", invalidHolder("%s names several holders: give each one separately", ledger.Brief(h.String()))
	}
	if h.Kind == KindGroup {
		return g.checkGroup(v, by, h.ID, listsKeys)
	}
	if name, ok := strings.CutPrefix(h.ID, authz.TrinoPrefix); ok && g.TrinoIssuer != "" {
		return fmt.Sprintf("%s matches nobody, because --trino-issuer makes Trino's users those of %s: write %s instead", h, g.TrinoIssuer, g.trinoUser(name)), nil
	}
	warnings, err := g.unseenWarnings(v, by, h)
	return strings.Join(warnings, "; "), cmp.Or(g.checkNewHolder(v, by, h), err)
}

// trinoUser returns the holder for a Trino user, in the form that is typed on the command line. It applies when --trino-issuer is set.
func (g *Grants) trinoUser(name string) string {
	switch {
	case len(g.Issuers) == 1:
		return authz.HolderUser + name
	case authz.IsPersonName(name, g.NameClaim):
		return authz.HolderUser + authz.NameID(g.TrinoIssuer, name)
	}
	return authz.HolderUser + authz.SubjectPrefix + g.TrinoIssuer + "#" + name
}
