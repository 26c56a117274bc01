package serve

import (
	"context"
	"net/http"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/ledger"
)

// protectCommittedFiles handles the denial of a retried commit. If an earlier attempt has succeeded, it replaces the denial with an "unknown
// outcome" error. This case arises if the first response was lost, and the caller's token or permission ended before the retry. After a 401,
// 403 or 404, Iceberg's Java client would delete the commit's files, although the table now needs them.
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
		// An earlier attempt may still be running and succeed, because a request is not aborted when its token expires. Only Java clients
		// get the unknown outcome here. Other clients need the 401 to renew their token.
		return unknown
	}
	// Read the local state, because an unauthenticated caller must not cause work on other nodes. The local state is recent enough: if it
	// contains the revocation that caused this denial, it also contains all commits from before that revocation.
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
