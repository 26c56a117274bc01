package serve

import (
	"context"
	"net/http"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/ledger"
)

// protectCommittedFiles turns the denial of a retried commit into an unknown outcome if an earlier attempt has succeeded. A token
// can expire, or a permission end, between a lost response and the retry. After a 401, 403 or 404, Iceberg's Java client would
// then delete files that the committed table still needs.
func (c *Call) protectCommittedFiles(ctx context.Context, refusal error) error {
	keyedCommit := c.Route.Action == authz.ActionCommitTable && c.idempotencyKey != ""
	if !keyedCommit || c.server.opts.Ledger == nil {
		return refusal
	}
	status := responseTo(refusal, "").status
	if status != http.StatusUnauthorized && status != http.StatusForbidden && status != http.StatusNotFound {
		return refusal
	}
	unknown := ledger.Refuse(ledger.KindCommitUnknown, "This commit was refused with status %d, but an earlier attempt may have succeeded; "+
		"check your credentials and permissions, and load the table before you write again", status)
	if status == http.StatusUnauthorized && c.UsesJava() {
		// An earlier attempt may still be running, because the expiry of its token does not abort it. This applies only
		// to Java: other clients need the 401 to renew their token.
		return unknown
	}
	// Read the local state, because an unknown caller must cause no work on other nodes. The local state is recent enough: if it
	// has the revocation that caused this denial, it also has all earlier commits.
	v, err := c.server.opts.Ledger.View(ctx, ledger.Read{Consistency: cluster.Local})
	if err != nil {
		return err
	}
	defer v.Close()
	principals := []string{c.Principal.ID}
	if status == http.StatusUnauthorized {
		principals, err = v.IdempotencyPrincipals()
		if err != nil {
			return ledger.Unreadable(err)
		}
	}
	for _, principal := range principals {
		record, found, err := v.IdempotencyRecord(principal, c.idempotencyKey)
		if err != nil {
			return ledger.Unreadable(err)
		}
		if found && record.GetFailure() == nil {
			return unknown
		}
	}
	return refusal
}
