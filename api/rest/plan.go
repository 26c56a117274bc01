package rest

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/planner"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// planScan plans a scan. For a large scan, it plans only the first part and returns plan tasks for the rest.
func (a *api) planScan(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	q, err := wire.ParsePlanScan(c.Body)
	if err != nil {
		return nil, err
	}
	return a.wholePlan(ctx, c, q)
}

// fetchPlan decodes the scan request from a plan id, and plans that scan again.
func (a *api) fetchPlan(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	q, _, err := parseTask(c.Param("plan-id"))
	var rep *serve.Reply
	if err == nil {
		rep, err = a.wholePlan(ctx, c, q)
	}
	return rep, outdated(ledger.KindNoSuchPlan, err)
}

// cancelPlan only validates the request. There is nothing to cancel, because nodes store no state for a plan.
func (a *api) cancelPlan(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	if _, _, err := parseTask(c.Param("plan-id")); err != nil {
		return nil, outdated(ledger.KindNoSuchPlan, err)
	}
	return serve.NoContent(a.Catalog.TableExists(ctx, c.Read, c.Warehouse, c.Identifier()))
}

// fetchTasks plans the part of a scan that a plan task names.
func (a *api) fetchTasks(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	task, err := wire.ParsePlanTask(c.Body)
	if err != nil {
		return nil, err
	}
	q, part, err := parseTask(task)
	if err != nil {
		return nil, outdated(ledger.KindNoSuchPlanTask, err)
	}
	t, out, err := a.plan(ctx, c, q, part)
	if err != nil {
		return nil, outdated(ledger.KindNoSuchPlanTask, err)
	}
	return planReply(t, out)
}

func planReply(t *catalog.Table, out *wire.Planned) (*serve.Reply, error) {
	body, err := out.JSON()
	if err != nil {
		return nil, err
	}
	return &serve.Reply{Status: http.StatusOK, Body: [][]byte{body}, Index: t.Index, Secret: len(out.Credentials) > 0}, nil
}

// wholePlan handles a request for all files of a scan.
func (a *api) wholePlan(ctx context.Context, c *serve.Call, q *wire.PlanScan) (*serve.Reply, error) {
	t, out, err := a.plan(ctx, c, q, planner.All)
	if err != nil {
		return nil, err
	}
	if out.PlanID = taskOf(encodeScan(q), planner.All); len(out.PlanID) > maxPlanID {
		short := &wire.PlanScan{SnapshotID: q.SnapshotID, StartSnapshotID: q.StartSnapshotID, EndSnapshotID: q.EndSnapshotID, Unfiltered: true}
		out.PlanID = taskOf(encodeScan(short), planner.All)
	}
	if asked := accessDelegation(c.Request.Header); len(asked) > 0 {
		if out.Credentials, err = a.planCredentials(ctx, c, t, asked); err != nil {
			return nil, err
		}
	}
	return planReply(t, out)
}

// planCredentials returns credentials for the files of a plan. Each credential also includes the table's storage settings,
// because Java clients don't combine a plan's credentials with the settings from the table's load response.
func (a *api) planCredentials(ctx context.Context, c *serve.Call, t *catalog.Table, asked []warehouse.Delegation) ([]wire.StorageCredential, error) {
	f, err := a.chooseAccess(ctx, c, onTable(c), t, asked)
	if err != nil {
		return nil, err
	}
	given, err := a.access(ctx, c, onTable(c), t, f)
	if err != nil {
		return nil, err
	}
	for i := range given.StorageCredentials {
		given.StorageCredentials[i].Config = given.Config
	}
	return given.StorageCredentials, nil
}

// plan plans a part of a scan. It writes the chosen snapshot and schema ids into q, so that the later parts use the same snapshot and schema.
func (a *api) plan(ctx context.Context, c *serve.Call, q *wire.PlanScan, part planner.Part) (*catalog.Table, *wire.Planned, error) {
	if a.Planner == nil {
		return nil, nil, serve.Unsupported("This node plans no scans: set scan-planning-mode to client")
	}
	reading, err := c.Reading(ctx, onTable(c))
	if err != nil {
		return nil, nil, err
	}
	// The response reveals paths, partition values and bounds, so the caller needs access to the table's files.
	if granted, err := c.FileAccess(ctx, onTable(c)); err != nil || granted == authz.AccessNone {
		return nil, nil, cmp.Or[error](err, authz.FilesDenied(onTable(c), authz.AccessRead))
	}
	t, s, err := a.scan(ctx, c, q, reading)
	if errors.Is(err, formaterr.ErrInvalid) && c.Read.Consistency != cluster.Linearizable {
		// Retry with a linearizable read, because this node's state may lack a snapshot that the client knows from another node.
		c.Read = ledger.Read{Revision: c.Read.Revision}
		t, s, err = a.scan(ctx, c, q, reading)
	}
	if err != nil {
		return nil, nil, err
	}
	c.RecordRead(ctx, onTable(c))
	if q.SnapshotID == nil && q.EndSnapshotID == nil && len(s.Snapshots()) == 1 {
		q.SnapshotID = (*jsonbody.Integer)(&s.Snapshots()[0].ID)
	}
	q.Select, q.SchemaIDs = nil, s.SchemaIDs()
	folders, err := a.Catalog.Folders(ctx, c.Read, t, c.Permissions())
	if err != nil {
		return nil, nil, err
	}
	result, err := a.Planner.Plan(ctx, planner.Table{Warehouse: t.Warehouse, Locations: folders.Own().Locations()}, s, part)
	if err != nil {
		return nil, nil, err
	}
	out := &wire.Planned{Tasks: result.Tasks}
	repeated := 0
	for i := range out.Tasks {
		if q.Unfiltered {
			out.Tasks[i].Residual = nil
		}
		repeated += len(out.Tasks[i].Residual)
	}
	if repeated > maxRepeated {
		return nil, nil, serve.Unsupported(fmt.Sprintf("The filter is too long: the response would repeat it for each of %d files. Use a shorter one, or let the client plan the scan", len(out.Tasks)))
	}
	out.PlanTasks = tasksOf(q, result.Rest)
	return t, out, nil
}

// scan loads the table and builds the scan that q requests. The scan applies the caller's row filter and column masks.
func (a *api) scan(ctx context.Context, c *serve.Call, q *wire.PlanScan, reading serve.Reading) (*catalog.Table, *scan.Scan, error) {
	t, err := a.Catalog.FindTable(ctx, c.Warehouse, c.Identifier(), catalog.LoadOptions{Read: c.Read, Decode: true, WithToday: reading.Identity() != ""})
	if err != nil {
		return nil, nil, err
	}
	if err := c.RequireSource(ctx, t.Source); err != nil {
		return nil, nil, err
	}
	limits, err := reading.Bind(t.Metadata, document(t, false), t.Today)
	if err != nil {
		return nil, nil, err
	}
	request := q.Request()
	switch request.Java = c.UsesJava(); {
	case request.Java && iceberg.HasRowLineage(t.Metadata):
		return nil, nil, serve.Unsupported("A plan has no sequence numbers, so Iceberg's Java library would lose the row lineage of this table of format version 3. Load the table again: the client then plans its scans")
	case request.Java && q.Unfiltered:
		return nil, nil, serve.Unsupported("The filter was too long for the plan id, and Iceberg's Java library does not apply it again. Plan the scan again")
	}
	request.RowFilter, request.Masked = limits.Filter(), limits.Masked()
	s, err := scan.New(t.Decoded, request)
	return t, s, err
}

// planningModeOf returns which side should plan a table's scans: "client", "server", or "" to let the client choose.
//
// For a table with row lineage it returns "client", which overrides the client's own setting. Rows inherit their lineage from sequence
// numbers, and a server-side plan has no sequence numbers. An engine that rewrites files from a server-side plan would lose the lineage
// permanently.
func planningModeOf(t *catalog.Table) string {
	switch {
	case iceberg.HasRowLineage(t.Metadata):
		return "client"
	case t.ServerPlanning:
		return "server"
	}
	return ""
}

// maxPlanID limits the length of a plan id, because the id becomes part of a URL path, and proxies limit the length of paths.
const maxPlanID = 2000

// maxRepeated limits the total size of the filter copies in one response. A response repeats the scan's filter for each file and each plan
// task.
const maxRepeated = 32 << 20

// tasksOf returns the plan tasks for the remaining parts of a scan. Each task repeats the filter, so with a long filter
// several parts are merged into one task.
func tasksOf(q *wire.PlanScan, rest []planner.Part) (out []string) {
	if len(rest) == 0 {
		return nil
	}
	request := encodeScan(q)
	together := 1 + len(rest)*len(request)/maxRepeated
	for parts := range slices.Chunk(rest, together) {
		out = append(out, taskOf(request, planner.Part{From: parts[0].From, To: parts[len(parts)-1].To}))
	}
	return out
}

// taskOf returns the plan task for a part of a scan. A plan task is an opaque string that the client sends back to get the files of that part.
// The task for the whole scan also serves as the plan id. A task contains the encoded scan request, so nodes store nothing for a plan, and any
// node can respond. A task grants no permissions.
func taskOf(request string, part planner.Part) string {
	return fmt.Sprintf("1.%d.%d.%s", part.From, part.To, request)
}

func encodeScan(q *wire.PlanScan) string {
	raw, err := json.Marshal(q)
	if err != nil {
		panic(fmt.Sprintf("a request that was parsed can't be written: %v", err))
	}
	return base64.RawURLEncoding.EncodeToString(raw)
}

var errNoTask = errors.New("it is not one of this catalog")

func parseTask(text string) (*wire.PlanScan, planner.Part, error) {
	var part planner.Part
	fields := strings.SplitN(text, ".", 4)
	if len(fields) < 4 || fields[0] != "1" {
		return nil, part, errNoTask
	}
	var errs [3]error
	var raw []byte
	part.From, errs[0] = strconv.Atoi(fields[1])
	part.To, errs[1] = strconv.Atoi(fields[2])
	raw, errs[2] = base64.RawURLEncoding.DecodeString(fields[3])
	q, err := wire.ParsePlanScan(raw)
	if errors.Join(append(errs[:], err)...) != nil {
		return nil, part, errNoTask
	}
	return q, part, nil
}

// outdated converts err to a "plan does not exist" refusal if err means that a plan id or plan task is unusable. Either the id or task is
// malformed, or it no longer matches the table, for example because its snapshot has expired. Other errors are returned unchanged.
func outdated(kind ledger.Kind, err error) error {
	if errors.Is(err, errNoTask) || errors.Is(err, formaterr.ErrInvalid) {
		return ledger.RefuseBecause(kind, err, "The plan does not exist (%v): plan the scan again", err)
	}
	return err
}
