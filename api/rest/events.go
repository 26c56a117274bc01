package rest

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	defaultEvents, maxEvents = 100, 1000
	// maxEventWait limits how long a request waits for an event. It is shorter than the timeouts of most clients and proxies.
	maxEventWait = 25 * time.Second
	// maxFilterBytes limits the size of the filters, because each continuation token contains them.
	maxFilterBytes = 32 << 10
)

// feedToken is the content of a continuation token. The token grants no permissions.
type feedToken struct {
	catalog.Position
	Warehouse string            `json:"w"`
	Filters   wire.EventFilters `json:"f"`
}

// listEvents responds with one page of the change feed. If there is no event, it may wait for one.
func (a *api) listEvents(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	q, filters, err := parseFeedQuery(c)
	if err != nil {
		return nil, err
	}
	wait, err := eventWait(c)
	if err != nil {
		return nil, err
	}
	q.Permissions = c.Permissions()
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	defer context.AfterFunc(a.Serving, cancel)()
	for read := c.Read; ; {
		page, err := a.History.Feed(ctx, read, c.Warehouse, q)
		// If the request waits for events, the page can come from a newer state than the state that authorized the request. This applies even to a
		// stale read. So recheck the permissions.
		if wait > 0 && err == nil {
			err = c.Recheck(ctx)
		}
		if err != nil {
			return nil, err
		}
		if q.After = &page.Next; len(page.Changes) > 0 || page.AtEnd && waiting.Err() != nil {
			return feedReply(c, page, filters)
		}
		if began := time.Now(); page.AtEnd {
			err := a.History.AwaitChange(waiting, page.Index)
			if middleware.Waited(ctx, time.Since(began)); err != nil {
				return feedReply(c, page, filters)
			}
		}
		// The next read can be local. The first read already had the requested consistency, and the node's state has only advanced since.
		read = ledger.Read{Consistency: cluster.Local}
	}
}

// eventWait returns the time to wait for an event. The time has jitter, so that the requests of many consumers don't end together.
func eventWait(c *serve.Call) (time.Duration, error) {
	wait, err := timetext.ParseDuration(cmp.Or(c.Query.Get("wait"), "0s"))
	if err != nil || wait < 0 {
		return 0, serve.BadRequest("Invalid query: wait must be a duration such as 20s, not %q", c.Query.Get("wait"))
	}
	wait = min(wait, maxEventWait)
	return wait - rand.N(wait/16+1), nil
}

func parseFeedQuery(c *serve.Call) (q catalog.FeedQuery, filters wire.EventFilters, err error) {
	var body struct {
		wire.EventFilters
		Token  string            `json:"continuation-token"`
		Size   *jsonbody.Integer `json:"page-size"`
		Since  *jsonbody.Integer `json:"since-timestamp-ms"`
		Custom map[string]string `json:"custom-filters"`
	}
	if len(c.Body) > 0 {
		if err := jsonbody.Decode(c.Body, &body); err != nil {
			return q, filters, err
		}
	}
	switch q.Size, filters = defaultEvents, body.EventFilters; {
	case len(body.Custom) > 0:
		return q, filters, jsonbody.Fault("custom-filters", "must be empty: this catalog has none")
	case body.Size != nil && *body.Size < 1:
		return q, filters, jsonbody.Fault("page-size", "must be 1 or more")
	case body.Size != nil:
		q.Size = int(min(*body.Size, maxEvents))
	}
	switch pastRevision := c.LeavePast(); {
	case body.Token != "":
		token, err := parseFeedToken(body.Token, c.Warehouse)
		if err != nil {
			return q, filters, err
		}
		if q.After = &token.Position; len(filters.OperationTypes)+len(filters.Names)+len(filters.UUIDs)+len(filters.ObjectTypes) == 0 {
			filters = token.Filters
		}
	case pastRevision != 0:
		q.After = &catalog.Position{Revision: pastRevision}
	case body.Since != nil:
		q.Since = time.UnixMilli(max(int64(*body.Since), 0))
	}
	for _, id := range filters.UUIDs {
		q.UUIDs = append(q.UUIDs, strings.ToLower(id))
	}
	for _, name := range filters.Names {
		q.Names = append(q.Names, name)
	}
	q.Wants = func(change *catalog.Change) bool { return wants(&filters, change) }
	return q, filters, checkFilters(&filters)
}

func parseFeedToken(text, warehouse string) (*feedToken, error) {
	token := &feedToken{}
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || json.Unmarshal(raw, token) != nil || token.Warehouse != warehouse || token.Next < 0 {
		return nil, jsonbody.Fault("continuation-token", "must be from an earlier response for this warehouse")
	}
	return token, nil
}

// operationTypes maps each kind of event to its operation-type. An undrop and an undo are reported as standard Iceberg operations.
var operationTypes = map[string]string{
	"namespace.create": "create-namespace", "namespace.undrop": "create-namespace", "namespace.drop": "drop-namespace",
	"namespace.properties": "update-namespace-properties", "namespace.undo": "update-namespace-properties",
	"table.create": "create-table", "table.register": "register-table", "table.undrop": "register-table", "table.rebuild": "x-rebuild-table",
	"table.commit": "update-table", "table.undo": "update-table", "table.rename": "rename-table", "table.label": "x-label-table",
	"table.drop": "drop-table", "table.unregister": "drop-table",
	"view.create": "create-view", "view.register": "create-view", "view.undrop": "create-view", "view.replace": "update-view",
	"view.undo": "update-view", "view.rename": "rename-view", "view.label": "x-label-view", "view.drop": "drop-view",
}

func operationType(c *catalog.Change) string {
	return cmp.Or(operationTypes[string(c.Kind)+"."+c.Verb], "x-"+c.Verb+"-"+string(c.Kind))
}

// checkFilters refuses unknown object types and oversized filters. An unknown operation type is allowed and matches nothing,
// because Iceberg's proposal expects new operation types to be added.
func checkFilters(f *wire.EventFilters) error {
	for _, name := range f.ObjectTypes {
		if !slices.Contains(catalog.ObjectKinds, catalog.ObjectKind(name)) {
			return jsonbody.Fault("object-types", "must have namespace, table or view, not %q", name)
		}
	}
	if raw, err := json.Marshal(f); err != nil || len(raw) > maxFilterBytes {
		return serve.BadRequest("Invalid filters: they may have %d KiB together; name namespaces instead of their tables", maxFilterBytes>>10)
	}
	return nil
}

func wants(f *wire.EventFilters, c *catalog.Change) bool {
	return (len(f.OperationTypes) == 0 || slices.Contains(f.OperationTypes, operationType(c))) &&
		(len(f.ObjectTypes) == 0 || slices.Contains(f.ObjectTypes, string(c.Kind)))
}

func feedReply(c *serve.Call, page *catalog.FeedPage, filters wire.EventFilters) (*serve.Reply, error) {
	token, err := json.Marshal(feedToken{Position: page.Next, Warehouse: c.Warehouse, Filters: filters})
	if err != nil {
		return nil, err
	}
	out := wire.Events{Events: []wire.Event{}, Token: base64.RawURLEncoding.EncodeToString(token)}
	for _, change := range page.Changes {
		request := fmt.Sprintf("%d-%016x", change.Revision, change.Transaction)
		event := wire.Event{
			ID: request + "-" + change.Fingerprint(), RequestID: request, Count: page.InRevision[change.Revision], TimestampMs: change.Time.UnixMilli(),
			Actor: map[string]string{"id": change.Principal}, Operation: operationOf(change), Revision: change.Revision, Summary: strings.Join(change.Summary, "; "),
			RowsChanged: append([]string{}, change.RowsChanged...), Hidden: hiddenAt(change.Visibility),
		}
		if change.PrincipalName != "" {
			event.Actor["name"] = change.PrincipalName
		}
		out.Events = append(out.Events, event)
	}
	return serve.JSON(page.Index, out)
}

func operationOf(c *catalog.Change) map[string]any {
	identifier := func(path catalog.Path) map[string]any {
		return map[string]any{"namespace": path.Identifier().Namespace, "name": path.Identifier().Name}
	}
	name := operationType(c)
	op := map[string]any{"operation-type": name}
	switch {
	case c.Kind == catalog.NamespaceObject:
		op["namespace"] = c.Path
	case c.From != nil:
		op["source"], op["destination"], op[string(c.Kind)+"-uuid"] = identifier(c.From), identifier(c.Path), c.UUID
	default:
		op["identifier"], op[string(c.Kind)+"-uuid"] = identifier(c.Path), c.UUID
	}
	switch name {
	case "create-namespace":
		op["properties"] = c.Properties
	case "update-namespace-properties":
		op["updated"], op["removed"] = append([]string{}, c.Set...), append([]string{}, c.Removed...)
	case "create-table", "update-table", "create-view", "update-view":
		op["updates"] = append([]json.RawMessage{}, c.Updates...)
	case "drop-table":
		op["purge"] = c.Purge
	}
	return op
}
