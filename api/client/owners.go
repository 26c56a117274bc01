package client

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/floeberg/floeberg/api/management"
)

// LastOwnerWarning returns a warning if revoking a grant would leave a namespace without an owner, and otherwise "". It ignores
// errors, because the revocation that follows will report them.
func (c *Client) LastOwnerWarning(ctx context.Context, warehouse string, revoke management.ChangeGrant) string {
	if revoke.Level != "own" || len(revoke.Path) == 0 || revoke.Kind != "" && revoke.Kind != string(KindNamespace) {
		return ""
	}
	held := c.owners(ctx, warehouse, revoke.Path, revoke.Holder)
	for _, g := range held {
		if len(g.On.Path) < len(revoke.Path) {
			return ""
		}
	}
	if len(held) == 0 || len(c.owners(ctx, warehouse, revoke.Path, "")) > len(held) {
		return ""
	}
	return fmt.Sprintf("%s is the last owner of namespace %s: without one, only an admin can grant access to it", held[0].Holder, Name(revoke.Path))
}

// owners returns the "own" grants on a namespace, on its ancestors and on its warehouse. It omits grants that have ended. If holder is not "",
// it returns only that holder's grants.
func (c *Client) owners(ctx context.Context, warehouse string, namespace []string, holder string) (grants []management.Grant) {
	query := url.Values{"path": {strings.Join(namespace, "\x1f")}, "kind": {string(KindNamespace)}, "holder": {holder}}
	for page, err := range List(ctx, c, management.OpListGrants.In(warehouse).With(query)) {
		if err != nil {
			return nil
		}
		for _, g := range page.Grants {
			if g.Level == "own" && !g.Ended && len(g.On.Path) <= len(namespace) {
				grants = append(grants, g)
			}
		}
	}
	return grants
}
