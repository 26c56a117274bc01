package rest

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/clienthost"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/access"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// fileAccess is the access to a table's files that a request gets.
type fileAccess struct {
	// offer is nil if the client gets neither credentials nor storage settings.
	offer       *access.Offer
	permissions authz.Access
	// deletes is true if vended credentials may delete files.
	deletes bool
}

// deletionBan returns the reason why a client that may write a table's files may not delete them, or "".
//
// Some clients delete the files of a commit after any error, although the commit may have succeeded. Iceberg's Java library deletes
// committed files only on request. It also needs the permission: Trino fails if it can't delete the spill files of a sort.
func (a *api) deletionBan(ctx context.Context, c *serve.Call, t *catalog.Table) (string, error) {
	if !c.UsesJava() {
		return "only clients with Iceberg's Java library may; let the maintenance part orphans delete unused files, or use the store's own keys", nil
	}
	forks, err := a.Catalog.WouldFork(ctx, t)
	if err != nil || !forks {
		return "", err
	}
	return "the table was imported, and its old catalog still uses the files; if it no longer does, run floeberg table maintain --adopt", nil
}

// chooseAccess decides how the client gets access to the files of a table, and with which permissions.
func (a *api) chooseAccess(ctx context.Context, c *serve.Call, table authz.Resource, t *catalog.Table, asked []warehouse.Delegation) (f fileAccess, err error) {
	if a.Access == nil {
		return f, nil
	}
	f.offer, err = a.Access.Choose(ctx, c.Warehouse, asked)
	if err != nil {
		// Serve the table's metadata without file access, because the client may have its own storage settings.
		return f, nil //nolint:nilerr // see above
	}
	if t.Source != nil && f.offer.SharesKeys() { // The store's own keys could delete the source's files.
		f.offer.Way = warehouse.DelegateSigning
	}
	if f.offer.Way != warehouse.DelegateNothing {
		f.permissions, err = c.FileAccess(ctx, table)
	}
	if f.permissions == authz.AccessWrite && c.MayBeOutdated() {
		// Grant only read access, because this node may lack recent commits. An engine with outdated metadata would mistake the files of those
		// commits for orphan files and delete them. The catalog could not prevent the deletion, because orphan file removal needs no commit.
		f.permissions = authz.AccessRead
	}
	vendsWrite := f.offer.Way == warehouse.DelegateCredentials && f.permissions == authz.AccessWrite
	if err != nil || !vendsWrite {
		return f, err
	}
	ban, err := a.deletionBan(ctx, c, t)
	f.deletes = err == nil && ban == ""
	return f, err
}

// identity returns the part of the ETag that depends on the access to files. The result changes before the vended credentials expire, so a
// client does not get a 304 for a response with expired credentials.
func (f *fileAccess) identity(t *catalog.Table) string {
	if f.offer == nil || f.offer.Way == warehouse.DelegateNothing {
		return ""
	}
	out := string(f.offer.Way) + " " + string(f.permissions)
	if f.offer.Way == warehouse.DelegateCredentials {
		out += " " + strconv.FormatInt(f.offer.Period(t.Location), 10) + " " + strconv.FormatBool(f.deletes)
	}
	return out
}

// credentialAudit is the part of an audit record that describes the credentials that a client got for a table's files.
type credentialAudit struct {
	Access    authz.Access `json:"access"`
	Locations []string     `json:"locations"`
	// GetOnly lists the directories of a clone's source.
	GetOnly []string `json:"source_locations,omitempty"`
	ID      string   `json:"id,omitempty"`
	// Expires is text because a string is encoded faster than a time.Time.
	Expires string `json:"expires,omitempty"`
}

// access returns the settings and credentials with which the client reaches the files of a table.
// The client must have been authorized to load the table.
func (a *api) access(ctx context.Context, c *serve.Call, table authz.Resource, t *catalog.Table, f fileAccess) (*wire.Access, error) {
	out := &wire.Access{Config: settings(c.Request, t, f)}
	if f.offer == nil || f.offer.Way == warehouse.DelegateNothing || f.permissions == authz.AccessNone {
		return out, nil
	}
	getOnly, err := a.Catalog.SourceFolders(ctx, t, c.Permissions())
	if err != nil {
		return nil, err
	}
	if f.offer.Way == warehouse.DelegateSigning {
		return out, a.allowSigning(ctx, c, out, table, t)
	}
	all, err := a.Catalog.Folders(ctx, c.Read, t, c.Permissions())
	if err != nil {
		return nil, err
	}
	if all[0].Shared {
		return out, nil // Vend no credentials: this is a past location of the table, and another table owns it now.
	}
	// A credential works for only one kind of store, so leave out the directories that have another URL scheme than the table's location.
	scheme, _, _ := strings.Cut(t.Location, ":")
	folders := slices.DeleteFunc(all.Own(), func(f folders.Folder) bool { return !strings.HasPrefix(f.Location, scheme+":") })
	current := 0
	for current < len(folders) && folders[current].Current {
		current++
	}
	issued, err := f.offer.Credentials(ctx, storage.Grant{
		Locations: folders.Locations(), GetOnly: getOnly, Write: f.permissions == authz.AccessWrite, Delete: f.deletes,
		Session: cmp.Or(c.Principal.Tenant, string(c.Principal.Type)),
	}, current)
	if errors.Is(err, storage.ErrNotIssued) {
		return out, nil // not an error, because the client may have its own credentials
	}
	if err != nil {
		return nil, err
	}
	given := credentialAudit{Access: f.permissions, Locations: issued.Locations, GetOnly: getOnly, ID: issued.ID}
	if !issued.Write {
		given.Access = authz.AccessRead
	}
	if !issued.Expires.IsZero() {
		given.Expires = issued.Expires.Format(time.RFC3339Nano)
	}
	if err := c.Credentials(ctx, string(f.offer.Way), table, given); err != nil {
		return nil, err
	}
	maps.Copy(out.Config, issued.Settings)
	if !issued.Expires.IsZero() {
		properties := idProperties(t)
		if t.Revision == 0 {
			properties = stagedProperties(folders)
		}
		scheme, _, _ := strings.Cut(f.offer.Store.Root, ":")
		out.Config[refreshSettings[scheme]] = tablePath(t, table) + "/credentials" + queryOf(properties)
	}
	for _, prefix := range credentialPrefixes(c.Request, all[0].Spelling, slices.Concat(issued.Locations, getOnly)) {
		out.StorageCredentials = append(out.StorageCredentials, wire.StorageCredential{Prefix: prefix, Config: issued.Settings})
	}
	return out, nil
}

// credentialPrefixes returns the path prefixes to send with a credential. The parameter named "reached" lists the canonical locations that the
// credential is valid for, starting with the table's own location. The parameter named "spelled" is the table's location exactly as it appears
// in the metadata.
func credentialPrefixes(r *http.Request, spelled string, reached []string) []string {
	if !usesDuckDB(r) {
		if len(reached) == 1 {
			return []string{spelled}
		}
		scheme, _, _ := strings.Cut(reached[0], ":")
		return []string{scheme} // Java's renewal accepts only one credential for a kind of store
	}
	// DuckDB uses a credential only for paths that begin with the credential's prefix. So list every spelling of each location,
	// such as s3:// and s3a://, because the table's files may use any spelling that the table has ever had.
	prefixes := []string{spelled}
	for _, location := range reached {
		spellings := []string{location}
		if rest, ok := strings.CutPrefix(location, "s3://"); ok {
			spellings = append(spellings, "s3a://"+rest, "s3n://"+rest)
		}
		prefixes = append(prefixes, slices.DeleteFunc(spellings, func(s string) bool { return s == spelled })...)
	}
	return prefixes
}

func usesDuckDB(r *http.Request) bool {
	return strings.Contains(strings.ToLower(r.UserAgent()), "duckdb")
}

// refreshSettings maps a store's URL scheme to the client setting that names the endpoint for refreshing credentials.
var refreshSettings = map[string]string{
	"s3":    "client.refresh-credentials-endpoint",
	"gs":    "gcs.oauth2.refresh-credentials-endpoint",
	"abfss": "adls.refresh-credentials-endpoint",
}

// accessAfter is like access, for the response to a completed change. After an error it still returns the settings,
// without credentials, because the client must learn that the change was made.
func (a *api) accessAfter(ctx context.Context, c *serve.Call, table authz.Resource, t *catalog.Table) (*wire.Access, error) {
	f, err := a.chooseAccess(ctx, c, table, t, accessDelegation(c.Request.Header))
	if err == nil {
		var out *wire.Access
		if out, err = a.access(ctx, c, table, t, f); err == nil {
			err = c.Recheck(ctx)
		}
		if err == nil {
			return out, nil
		}
	}
	return &wire.Access{Config: settings(c.Request, t, f)}, err
}

// planningMode names the client setting that selects which side plans scans. Its value is "client" or "server".
const planningMode = "scan-planning-mode"

// settings returns the configuration that the client needs to reach a table's files. It contains no secrets.
func settings(r *http.Request, t *catalog.Table, f fileAccess) map[string]string {
	out := map[string]string{}
	if f.offer != nil {
		out = f.offer.Settings()
		clienthost.Expand(out, r.Host)
	}
	// Never send DuckDB a config that contains only the planning mode. DuckDB treats any non-empty config as S3 settings, and fails if the
	// region is missing.
	if mode := planningModeOf(t); mode != "" && (len(out) > 0 || !usesDuckDB(r)) {
		out[planningMode] = mode
	}
	return out
}

// tablePath returns the path of a table, relative to the catalog's address.
func tablePath(t *catalog.Table, table authz.Resource) string {
	// Also escape plus signs. This server decodes a plus sign in a path as a space, because old Java clients encode a space that way.
	escape := func(name string) string { return strings.ReplaceAll(url.PathEscape(name), "+", "%2B") }
	namespace := strings.Join(table.Namespace, wire.Separator)
	return "v1/" + escape(prefixOf(t.Warehouse, t.PastRevision)) + "/namespaces/" + escape(namespace) + "/tables/" + escape(table.Name)
}

// queryOf returns properties as a URL query with the leading "?", or "" if there are none.
func queryOf(properties map[string]string) string {
	if len(properties) == 0 {
		return ""
	}
	query := url.Values{}
	for name, value := range properties {
		query.Set(name, value)
	}
	return "?" + query.Encode()
}

// tableForCredentials loads the table for which a request wants credentials. If the request names the location of a staged table that is
// not committed yet, it returns the staged table. The call fails with a conflict if another table has taken the name meanwhile.
func (a *api) tableForCredentials(ctx context.Context, c *serve.Call, loaded loadedTable) (*catalog.Table, error) {
	staged := stagedPaths(c, nil)
	if staged == nil || c.Read.Revision != 0 || loaded.id != nil {
		t, err := a.Catalog.LoadTable(ctx, c.Warehouse, c.Identifier(), catalog.LoadOptions{Read: c.Read, ID: loaded.id})
		return t, loaded.recheck(t, err)
	}
	c.Read = ledger.Read{} // Read linearizably: in an older state, another table's directory may look unclaimed.
	t, err := a.Catalog.LoadTable(ctx, c.Warehouse, c.Identifier(), catalog.LoadOptions{})
	location, _ := storepath.Canonical(staged[0])
	if ledger.KindOf(err) == ledger.KindNoSuchTable || err == nil && t.Location != location {
		return a.stagedTable(ctx, c, c.Read, staged)
	}
	return t, err
}

// loadCredentials returns new credentials for the files of a table.
func (a *api) loadCredentials(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	table := onTable(c)
	loaded, err := followTable(ctx, c, nil)
	if err != nil {
		return nil, err
	}
	if err := c.Authorize(ctx, authz.ActionLoadTable, table); err != nil {
		return nil, err
	}
	if _, err := c.Reading(ctx, table); err != nil {
		return nil, err
	}
	t, err := a.tableForCredentials(ctx, c, loaded)
	if err != nil {
		return nil, err
	}
	if err := c.RequireSource(ctx, t.Source); err != nil {
		return nil, err
	}
	f, err := a.chooseAccess(ctx, c, table, t, []warehouse.Delegation{warehouse.DelegateCredentials})
	if err != nil {
		return nil, err
	}
	none := serve.Unsupported("The store of warehouse " + t.Warehouse + " makes no credentials for clients. For S3, configure its STS (--s3-sts-endpoint or --s3-sts-role), " +
		"or let clients sign their requests (delegation remote-signing) or have the store's own credentials (share_credentials). For Google and Azure, the log of the node has the cause")
	switch {
	case f.offer == nil || f.offer.Way != warehouse.DelegateCredentials:
		return nil, none
	case f.permissions == authz.AccessNone:
		return nil, authz.FilesDenied(table, authz.AccessRead)
	}
	given, err := a.access(ctx, c, table, t, f)
	if err == nil && len(given.StorageCredentials) == 0 {
		err = none
	}
	if err != nil {
		return nil, err
	}
	rep, err := serve.JSON(t.Index, wire.Credentials{StorageCredentials: given.StorageCredentials})
	if err == nil {
		rep.Secret = true
	}
	return rep, err
}
