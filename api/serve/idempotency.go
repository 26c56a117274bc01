package serve

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// IdempotencyKeyHeader identifies a change, so that a retry does not repeat it.
const IdempotencyKeyHeader = "Idempotency-Key"

const uuidText = 36

// idempotencyKey parses the key of a change, or returns "" if there is none. Any
// version of UUID is valid.
func idempotencyKey(h http.Header) (string, error) {
	values := h.Values(IdempotencyKeyHeader)
	switch {
	case len(values) == 0:
		return "", nil
	case len(values) > 1:
		return "", BadRequest("Header %s is given %d times", IdempotencyKeyHeader, len(values))
	}
	key := strings.TrimSpace(values[0])
	if key == "" {
		return "", nil
	}
	if len(key) != uuidText || uuid.Validate(key) != nil {
		return "", BadRequest("Header %s must be a UUID of 36 characters", IdempotencyKeyHeader)
	}
	return strings.ToLower(key), nil
}

// HasApplied reports whether the catalog remembers a successful change that the caller has sent with an Idempotency-Key.
func (c *Call) HasApplied(ctx context.Context, key string) (bool, error) {
	v, err := c.server.opts.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return false, err
	}
	defer v.Close()
	record, found, err := v.IdempotencyRecord(c.Principal.ID, strings.ToLower(key))
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	return found && record.GetFailure() == nil, nil
}

// expectedMetadataHeader names the metadata file that the client expects the table to have. If the table has a different metadata file, the
// request fails. The header applies when a client unregisters a table, or registers one with overwrite. The value is escaped like a segment of
// a URL path.
const expectedMetadataHeader = "Floeberg-Expected-Metadata"

// Change returns the principal, the Idempotency-Key and the read set of a change, for the catalog. It panics if the handler has
// not yet performed the permission check that Route.Checks declares.
func (c *Call) Change() ledger.Change {
	c.mustHaveChecked()
	c.server.opts.Audit.Flush()
	change := ledger.Change{
		Principal: c.Principal.ID, PrincipalName: c.Principal.Name, Key: c.idempotencyKey,
		ExpectedUUID: c.Request.Header.Get(wire.ExpectedUUIDHeader), Recorded: c.awaitRecords, Permissions: permissions{c}, LateGuards: c.guards,
	}
	change.LiftsRules = c.Request.Header.Get(management.LiftRestrictionsHeader) == "true"
	change.ExpectedMetadata = c.Request.Header.Get(expectedMetadataHeader)
	if file, err := url.PathUnescape(change.ExpectedMetadata); err == nil {
		change.ExpectedMetadata = file
	}
	if c.idempotencyKey != "" {
		change.Fingerprint = c.fingerprint()
	}
	change.Guards = c.guards()
	return change
}

// OwnChange is like Change, for a change to the caller's own credentials. Such a change needs no permission, so the
// audit log records only its outcome.
func (c *Call) OwnChange() ledger.Change {
	c.allowed = true
	c.findTargets()
	return c.Change()
}

// guards returns the read set of the call's authentication and authorization so far, as preconditions for a transaction.
func (c *Call) guards() (all []ledger.Guard) {
	for _, e := range slices.Concat(c.Principal.ReadSet, c.authorization.readSet) {
		all = append(all, ledger.Guard{Key: e.Key, Revision: e.Revision})
	}
	if c.recheckInapplicable(c.Request.Context()) != nil {
		// A restriction that the call has ignored may apply now. To restart the call, add a precondition that always fails: no record has the
		// revision math.MaxUint64.
		all = append(all, ledger.Guard{Key: state.RulesMarkKey(c.Warehouse), Revision: math.MaxUint64})
	}
	return all
}

// fingerprint returns the hash of the request that an Idempotency-Key is bound to. It covers the method, the path, the
// query parameters and the body. The path is decoded first, so that differences in escaping don't matter.
func (c *Call) fingerprint() []byte {
	h := sha256.New()
	var length [8]byte
	add := func(parts ...string) {
		for _, part := range parts {
			binary.BigEndian.PutUint64(length[:], uint64(len(part)))
			h.Write(length[:])
			h.Write([]byte(part))
		}
	}
	add(c.Route.Method, c.Route.Path)
	for _, p := range c.params {
		add(p.Value)
	}
	add(c.Query.Encode())
	h.Write(c.Body)
	return h.Sum(nil)
}
