package rest

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/access"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/warehouse"
)

const (
	// signingPeriod is the minimum time between two audit records for a caller's repeated signing requests. It is also the lifetime of a
	// signature.
	signingPeriod = 15 * time.Minute
	// maxSignings limits the entries in the cache of recently audited signing requests.
	maxSignings = 10_000
)

// signingRead is the read consistency for signing requests. It allows a state that is up to one second old. A node therefore asks the leader
// once a second instead of once for each file, and a revoked permission stops working within a second.
var signingRead = ledger.Read{Consistency: cluster.Bounded, MaxStaleness: time.Second}

// allowSigning adds the settings for remote signing to a response.
func (a *api) allowSigning(ctx context.Context, c *serve.Call, out *wire.Access, table authz.Resource, t *catalog.Table) error {
	out.Signing = &wire.SigningConfig{Properties: idProperties(t)}
	if t.Revision == 0 {
		folders, err := a.Catalog.Folders(ctx, ledger.Read{}, t, c.Permissions())
		if err != nil {
			return err
		}
		out.Signing.Properties = stagedProperties(folders.Own())
	}
	endpoint := tablePath(t, table) + "/sign" + queryOf(out.Signing.Properties)
	maps.Copy(out.Config, map[string]string{
		"s3.remote-signing-enabled": "true", "s3.signer": "S3V4RestSigner", "s3.signer.endpoint": endpoint, "signer.endpoint": endpoint,
		"s3.connect-timeout": distinctTimeout(t.ID),
	})
	return nil
}

// distinctTimeout returns PyIceberg's default timeout in seconds, plus a fraction that is derived from the table. PyIceberg shares one S3
// client, and thus one signing endpoint, between tables with equal settings. A distinct timeout forces a separate S3 client for each table.
// The timeout is the only setting that can vary without breaking clients that use their own storage keys.
func distinctTimeout(table []byte) string {
	return fmt.Sprintf("60.%012d", xxh3.Hash(table)%1e12)
}

// signRequest signs a client's request to the object store.
func (a *api) signRequest(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	req := &access.SignRequest{}
	if err := jsonbody.Decode(c.Body, req); err != nil {
		return nil, err
	}
	// Ignore the consistency that the client asks for. A stale read would skip the recheck of the permissions that follows this handler.
	c.Read = ledger.Read{Revision: c.Read.Revision}
	loaded, err := followTable(ctx, c, req.Properties)
	if err != nil {
		return nil, err
	}
	if loaded.isDisplaced && !req.Reads() {
		return nil, refuseDisplacedWrite(ctx, c)
	}
	action, caching := authz.ActionCommitTable, "no-cache"
	if req.Reads() {
		action, caching = authz.ActionLoadTable, "private"
	}
	if err := c.Authorize(ctx, action, onTable(c)); err != nil {
		return nil, err
	}
	if _, err := c.Reading(ctx, onTable(c)); err != nil {
		return nil, err
	}
	if a.Access == nil {
		return nil, serve.Unsupported("This node signs no requests: give the client credentials of its own for the object store")
	}
	var signed *access.Signed
	for _, try := range []struct {
		ledger.Read
		everywhere bool
	}{
		{signingRead, false},
		{signingRead, true},
		{ledger.Read{}, true}, // The table may just have been changed on another node.
	} {
		if signed, err = a.sign(ctx, c, req, loaded, try.Read, try.everywhere); err == nil {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	rep, err := serve.JSON(0, signed)
	if err == nil {
		rep.CacheControl = caching // clients match this header's exact value, so add no other directives
	}
	return rep, err
}

// sign signs a request for a file below the table's location. If the parameter everywhere is true, sign also accepts files in the table's
// other directories. Checking those directories takes longer.
func (a *api) sign(ctx context.Context, c *serve.Call, req *access.SignRequest, loaded loadedTable, read ledger.Read, everywhere bool) (*access.Signed, error) {
	read.Revision = c.Read.Revision
	if read.Revision != 0 || loaded.isDisplaced {
		everywhere = true // Do the full check, because another table may own the past location now.
	}
	t, err := a.Catalog.FindTable(ctx, c.Warehouse, c.Identifier(), catalog.LoadOptions{
		Read: read, ID: loaded.id, Unless: func(t *catalog.Table) bool { return !everywhere && t.Source == nil },
	})
	if staged := stagedPaths(c, req.Properties); staged != nil && loaded.id == nil && ledger.KindOf(err) == ledger.KindNoSuchTable {
		t, err = a.stagedTable(ctx, c, read, staged)
	}
	if err := loaded.recheck(t, err); err != nil {
		return nil, err
	}
	needed := authz.AccessWrite
	if req.Reads() {
		needed = authz.AccessRead
	}
	granted, err := c.FileAccess(ctx, onTable(c))
	if err == nil && granted != authz.AccessWrite && granted != needed {
		err = authz.FilesDenied(onTable(c), needed)
	}
	if err != nil {
		return nil, err
	}
	if req.Deletes() {
		ban, err := a.deletionBan(ctx, c, t)
		if err != nil {
			return nil, err
		}
		if ban != "" {
			return nil, access.DeletionRefused(ban)
		}
	}
	locations := []string{t.Location}
	if everywhere || t.Revision == 0 || t.Source != nil { // Folders checks the source of a clone.
		folders, err := a.Catalog.Folders(ctx, read, t, c.Permissions())
		if err != nil {
			return nil, err
		}
		locations = folders.Own().Locations()
	}
	if len(locations) == 0 { // Other tables have taken all directories of this dropped table.
		return nil, authz.FilesDenied(onTable(c), needed)
	}
	getOnly, err := a.Catalog.SourceFolders(ctx, t, c.Permissions())
	if err != nil {
		return nil, err
	}
	signed, err := a.Access.Sign(ctx, t.Warehouse, locations, req, getOnly...)
	if err != nil {
		return nil, err
	}
	return signed, a.recordSigning(ctx, c, credentialAudit{Access: needed, Locations: locations, GetOnly: getOnly})
}

// recordSigning writes one audit record for all signatures that a caller gets for a table within signingPeriod.
func (a *api) recordSigning(ctx context.Context, c *serve.Call, given credentialAudit) error {
	key := strings.Join(append([]string{c.Principal.ID, string(given.Access)}, given.Locations...), "\x00")
	if last, ok := a.signings.Get(key); ok && time.Since(last) < signingPeriod {
		return nil
	}
	err := c.Credentials(ctx, string(warehouse.DelegateSigning), onTable(c), given)
	if err == nil {
		a.signings.Set(key, time.Now())
	}
	return err
}
