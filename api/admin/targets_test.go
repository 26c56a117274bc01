package admin_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const (
	noUpdates = `"requirements":[],"updates":[]`
)

var (
	gossipSecret = base64.StdEncoding.EncodeToString([]byte("0123456789abcdef"))
	gossipID     = cluster.GossipKeyID([]byte("0123456789abcdef"))
)

// recordedChanges has requests to each route that changes state. The requests are ordered so that most of them succeed.
var recordedChanges = []struct {
	route, query, body string
	status             int
	// want is the expected verb and objects in the audit log. Text in square brackets is expected only if the change succeeds.
	want string
}{
	{"POST /v1/{prefix}/namespaces", "", `{"namespace":["a"]}`, 200, "CreateNamespace namespace a"},
	{"POST /v1/{prefix}/namespaces/{namespace}/properties", "", `{"updates":{"k":"v"}}`, 200, "UpdateNamespace namespace a"},
	{"POST /v1/{prefix}/namespaces/{namespace}/tables", "", `{"name":"t",` + admintest.OneColumn + `}`, 200, "CreateTable table a.t"},
	{"POST /v1/{prefix}/namespaces/{namespace}/tables", "", `{"name":"decoy","Name":"s",` + admintest.OneColumn + `}`, 200, "CreateTable table a.s"},
	{"POST /v1/{prefix}/namespaces/{namespace}/tables", "", `{"name":"bad"}`, 400, "CreateTable table a.bad"},
	{"POST /v1/{prefix}/namespaces/{namespace}/tables", "", `{`, 400, "CreateTable table in a"},
	{"POST /v1/{prefix}/namespaces/{namespace}/register", "", `{"name":"r","metadata-location":"s3://elsewhere/x"}`, 403, "RegisterTable table a.r"},
	{"POST /v1/{prefix}/namespaces/{namespace}/register", "", `{"name":"r","metadata-location":"s3://elsewhere/x","overwrite":true}`, 403, "RegisterTable (overwrite) table a.r"},
	{"POST /v1/{prefix}/namespaces/{namespace}/tables", "", `{"name":"later","stage-create":true,"overwrite":1,` + admintest.OneColumn + `}`,
		200, "CreateTable (staged) table a.later"},
	{"POST /v1/{prefix}/namespaces/{namespace}/tables/{table}", "", `{` + noUpdates + `}`, 200, "CommitTable table a.t"},
	{"POST /v1/{prefix}/transactions/commit", "", `{"table-changes":[{"identifier":{"namespace":["a"],"name":"s"},` + noUpdates + `},
		{"identifier":{"namespace":["a"],"name":"t"},` + noUpdates + `}]}`, 204, "CommitTable table a.s, CommitTable table a.t"},
	{"POST /v1/{prefix}/tables/rename", "", renaming("s", "u"), 204, "RenameTable table a.s to table a.u"},
	{"POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/rebuild", "", "", 200, "RebuildTable table a.t"},
	{"POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/maintain", "", "{}", 200, "MaintainTable table a.t"},
	{"POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/adopt", "", "{}", 200, "MaintainTable table a.t"},
	{"POST /management/v1/warehouses/{warehouse}/restrictions", "", `{"type":"filter","path":["a"],"column":"c","in":["x"],"future_column":true}`,
		200, "CreateRestriction (filter) namespace a to column c[ for everyone]"},
	{"POST /management/v1/warehouses/{warehouse}/restrictions/drop", "", `{"type":"filter","path":["a"],"column":"c","in":["x"]}`, 200, "DropRestriction (filter) namespace a to column c[ for everyone]"},
	{"POST /management/v1/warehouses/{warehouse}/restrictions/renames/drop", "", `{"path":["a","t"],"from":"c","to":"d"}`,
		404, "DropRecordedRename table a.t to column d renamed from c"},
	{"POST /management/v1/warehouses/{warehouse}/measure", "", "{}", 200, "MeasureUsage warehouse default"},
	{"POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/register", "", `{"name":"r","metadata_location":"s3://elsewhere/x"}`, 403, "RegisterTable table a.r"},
	{"POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/clone", "",
		`{"name":"c","source":{"warehouse":"default","namespace":["a"],"name":"t","uuid":"other"}}`, 404, "CloneTable table a.t to table a.c"},
	{"POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/folders", "", `{"locations":[]}`, 400, "AddFolders table a.t"},
	{"DELETE /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/folders", "?location=s3://b/x", "", 400, "ReleaseFolder table a.t"},
	{"PATCH /management/v1/labels", "?namespace=a&table=t", `{"labels":{"k":"v"}}`, 204, "ChangeLabels table a.t"},
	{"POST /management/v1/warehouses/{warehouse}/grants", "", `{"level":"own","holder":"group:g","path":["a"]}`, 200, "Grant (own) namespace a to group g"},
	{"POST /management/v1/warehouses/{warehouse}/grants", "", `{"level":"read","holder":"key:` + apitest.KeyOf("writer") + `"}`, 404, "Grant (read) warehouse default to key"},
	{"POST /management/v1/warehouses/{warehouse}/grants/revoke", "", `{"level":"own","holder":"group:g","path":["a"]}`, 200, "RevokeGrant (own) namespace a to group g"},
	{"POST /management/v1/grants/revoke-all", "", `{"holder":"group:g"}`, 200, "RevokeGrant cluster to group g"},
	{"DELETE /management/v1/labels", "?namespace=a&table=t", "", 204, "RemoveLabels table a.t"},
	{"POST /v1/{prefix}/namespaces/{namespace}/tables/{table}/unregister", "", "", 200, "UnregisterTable table a.t"},
	{"POST /v1/{prefix}/tables/rename", "", renaming("u", "t"), 204, "RenameTable table a.u to table a.t"},
	{"DELETE /v1/{prefix}/namespaces/{namespace}/tables/{table}", "", "", 204, "DropTable table a.t"},
	{"DELETE /v1/{prefix}/namespaces/{namespace}/tables/{table}", "?purgeRequested=True", "", 404, "DropTable (purge) table a.t"},
	{"POST /management/v1/warehouses/{warehouse}/undrop", "", `{"kind":"table","path":["a","t"],"as":["a","b"]}`, 204, "Undrop table a.t to table a.b"},
	{"POST /management/v1/warehouses/{warehouse}/purge", "", `{"path":["a","b"]}`, 204, "DropTable (purge) table a.b"},
	{"POST /management/v1/warehouses/{warehouse}/release-hold", "", `{"path":["a","b"],"id":"none"}`, 404, "ReleaseHold table a.b"},

	{"POST /v1/{prefix}/namespaces/{namespace}/views", "", `{"name":"w",` + admintest.OneColumn + `,` + admintest.OneQuery + `}`, 200, "CreateView view a.w"},
	{"POST /v1/{prefix}/namespaces/{namespace}/register-view", "", `{"name":"r","metadata-location":"s3://elsewhere/x"}`, 403, "RegisterView view a.r"},
	{"POST /v1/{prefix}/views/rename", "", renaming("w", "v"), 204, "RenameView view a.w to view a.v"},
	{"POST /v1/{prefix}/namespaces/{namespace}/views/{view}", "", `{` + noUpdates + `}`, 200, "ReplaceView view a.v"},
	{"DELETE /v1/{prefix}/namespaces/{namespace}/views/{view}", "", "", 204, "DropView view a.v"},
	{"DELETE /v1/{prefix}/namespaces/{namespace}", "", "", 204, "DropNamespace namespace a"},

	{"POST /management/v1/warehouses/{warehouse}/undo", "", `{"path":["a"],"to":"0s","unchanged_since":1}`, 200, "Undo namespace a"},
	{"PATCH /management/v1/history", "", `{"max_age_seconds":9}`, 204, "SetHistory cluster"},
	{"POST /management/v1/history/forget", "", `{}`, 204, "ForgetHistory cluster"},
	{"PATCH /management/v1/maintenance", "", `{"paused":false}`, 204, "SetMaintenance cluster"},
	{"POST /management/v1/cluster/activate", "", "", 200, "ActivateCluster cluster"},

	{"POST /management/v1/warehouses", "", `{"name":"lake"}`, 400, "CreateWarehouse warehouse lake"},
	{"PATCH /management/v1/warehouses/{warehouse}", "", `{`, 400, "UpdateWarehouse warehouse default"},
	{"DELETE /management/v1/warehouses/{warehouse}", "?expected_generation=x", "", 400, "DeleteWarehouse warehouse default"},
	{"PUT /management/v1/policies", "?warehouse=other", `{"text":"permit (principal, action, resource) when { false };"}`, 200, "PutPolicies policies other"},
	{"POST /management/v1/policies/rollback", "", `{"version":0}`, 200, "RollbackPolicies policies"},
	{"POST /management/v1/keys", "", `{"name":"etl","groups":["reader"]}`, 200, "CreateKey key etl[ (NEW) in reader]"},
	{"PATCH /management/v1/keys/{key}", "", `{"add_groups":["auditor"]}`, 200, "UpdateKey key [writer (]id-writer[) in writer to key writer (id-writer) in writer, auditor]"},
	{"POST /management/v1/keys/{key}/rotate", "", `{}`, 200, "RotateKey key [writer (]id-writer[) to key writer (NEW)]"},
	{"POST /management/v1/keys/{key}/revoke", "", "", 200, "RevokeKey key [writer (]id-writer[)]"},

	{"POST /management/v1/cluster/join", "", `{"addresses":["h:1"]}`, 200, "JoinCluster node n1"},
	{"POST /management/v1/cluster/leave", "", "", 200, "LeaveCluster node n1"},
	{"POST /management/v1/cluster/transfer", "", `{"to":"n3"}`, 200, "TransferLeadership node n3"},
	{"POST /management/v1/cluster/time", "", "", 200, "SetTime cluster"},
	{"POST /management/v1/cluster/upgrade/finish", "", "", 200, "FinishUpgrade cluster"},
	{"POST /management/v1/cluster/keep", "", "", 200, "KeepCluster cluster"},
	{"POST /management/v1/cluster/members/{node}/remove", "", "", 200, "RemoveMember node n2"},
	{"POST /management/v1/cluster/members/{node}/promote", "", "", 200, "PromoteMember node n2"},
	{"POST /management/v1/cluster/members/{node}/demote", "", "", 200, "DemoteMember node n2"},
	{"POST /management/v1/cluster/log-level", "", `{"level":"debug"}`, 200, "SetLogLevel cluster"},
	{"POST /management/v1/cluster/log-level", "", `{"level":"debug","nodes":["n2","n3"]}`, 200, "SetLogLevel node n2, SetLogLevel node n3"},
	{"POST /management/v1/cluster/keyring/install", "", `{"key":"` + gossipSecret + `"}`, 200, "InstallGossipKey gossip key " + gossipID},
	{"POST /management/v1/cluster/keyring/use", "", `{"key":"` + gossipID + `"}`, 200, "UseGossipKey gossip key " + gossipID},
	{"POST /management/v1/cluster/keyring/remove", "", `{"key":"` + gossipSecret[1:] + `"}`, 200, "RemoveGossipKey gossip key"},
	{"POST /management/v1/cluster/config", "", `{}`, 406, "ChangeConfig config"},
	{"POST /management/v1/cluster/config/rollback", "", `{"version":1}`, 406, "RollbackConfig config"},
	{"POST /management/v1/cluster/join-tokens", "", `{}`, 406, "CreateJoinToken join token"},
	{"DELETE /management/v1/cluster/join-tokens/{token}", "", "", 406, "RevokeJoinToken join token 3f9a1c07be42"},
	{"POST /management/v1/login/codes/{code}/confirm", "", "", 403, "ConfirmLogin login"},
	{"POST /management/v1/login/codes/{code}/deny", "", "", 403, "DenyLogin login"},
	{"POST /management/v1/login/token", "", "", 403, "CreateLoginToken login"},
	{"DELETE /management/v1/login/token", "", "", 403, "Logout login"},
	{"POST /management/v1/secrets/rotate", "?force=x", "", 400, "RotateSecrets data key"},
	{"POST /management/v1/backups", "", "", 202, "CreateBackup backup[ op@n1]"},
	{"POST /management/v1/backups/{backup}/verify", "", "", 202, "VerifyBackup backup b1[ (op@n1)]"},
	{"POST /management/v1/restores", "", `{"snapshot":"b1"}`, 406, "RestoreBackup backup b1"},
	{"POST /management/v1/tasks/{task}/cancel", "", "", 404, "CancelTask task 7"},
}

// fillPath fills in the parameters of a route's path. It omits the warehouse prefix, to check that audit records still name the
// default warehouse.
var fillPath = strings.NewReplacer("/{prefix}", "", "{warehouse}", "default", "{namespace}", "a", "{table}", "t", "{view}", "v",
	"{key}", "id-writer", "{node}", "n2", "{backup}", "b1", "{task}", "7", "{code}", "BCDF-GHJK", "{token}", "3f9a1c07be42")

func renaming(from, to string) string {
	return fmt.Sprintf(`{"source":{"namespace":["a"],"name":%q},"destination":{"namespace":["a"],"name":%q}}`, from, to)
}

// auditedRoutes returns a node with all routes and an audit log.
func auditedRoutes(t *testing.T, s *apitest.Site) (http.Handler, []serve.Route, *audit.Log) {
	t.Helper()
	c, log := s.Catalog(), admintest.OpenAuditLog(t, "n1")
	routes, err := rest.Routes(rest.Options{Catalog: c, History: c.History})
	if err != nil {
		t.Fatal(err)
	}
	parts := admintest.Options(s, c, policy.Options{})
	parts.Cluster = &admintest.FakeCluster{Keyring: &admintest.FakeKeyring{}, LogLevels: &admintest.FakeLogLevels{}}
	parts.Backups = &admintest.FakeBackups{Op: backup.Operation{ID: "op@n1"}}
	routes = append(routes, admintest.Routes(t, parts)...)
	opts := s.Options("n1")
	opts.Audit = log
	return s.Handler(opts, routes), routes, log
}

// changesOf returns the verbs and objects that the audit log lists as the changes of one request.
func changesOf(t *testing.T, log *audit.Log, requestID string) string {
	t.Helper()
	var out []string
	for _, r := range slices.Backward(admintest.FindRecords(t, log, audit.Query{RequestID: requestID}, audit.Position{}, 100)) {
		if r.Operation == "" || r.Object == nil {
			t.Fatalf("a record has no verb or no object: %+v", r)
		}
		if len(r.Object.Namespace) > 0 && r.Object.Warehouse != "default" {
			t.Errorf("%s names the warehouse %q", r.Operation, r.Object.Warehouse)
		}
	}
	for _, r := range slices.Backward(admintest.FindRecords(t, log, audit.Query{RequestID: requestID, Changes: true}, audit.Position{}, 100)) {
		text := r.Verb() + " " + r.Object.Describe(strings.Join(r.Object.Path(), "."))
		if r.To != nil {
			text += " to " + r.To.Describe(strings.Join(r.To.Path(), "."))
		}
		out = append(out, text)
	}
	return regexp.MustCompile(`key-[0-9a-f]{16}`).ReplaceAllString(strings.Join(slices.Compact(out), ", "), "NEW")
}

// Each route that changes state writes its verb and its object to the audit log, whether the change is denied, fails or
// succeeds.
func TestChangesRecordVerbAndObject(t *testing.T) {
	t.Parallel()
	h, routes, log := auditedRoutes(t, apitest.NewSite(t))
	tried := map[string]bool{}
	for _, tc := range recordedChanges {
		tried[tc.route] = true
		method, path, _ := strings.Cut(fillPath.Replace(tc.route), " ")
		for _, as := range []string{"reader", "admin"} {
			status, want := tc.status, strings.NewReplacer("[", "", "]", "").Replace(tc.want)
			if as == "reader" && !strings.HasSuffix(path, "/undo") { // an undo authorizes only its individual steps
				status, want = http.StatusForbidden, regexp.MustCompile(`\[.*?\]`).ReplaceAllString(tc.want, "")
			}
			w := apitest.Ask{Method: method, Path: path + tc.query, Body: tc.body, As: as}.Of(h)
			if got := changesOf(t, log, w.Header().Get("X-Request-Id")); got != want || w.Code != status {
				t.Errorf("%s as %s: %d %q, want %d %q: %s", tc.route, as, w.Code, got, status, want, w.Body)
			}
		}
	}
	var operations []string
	for _, r := range routes {
		if r.Change {
			operations = append(operations, r.Operation)
			if name := r.Method + " " + r.Path; !tried[name] {
				t.Errorf("%s makes a change: add it to recordedChanges", name)
			}
		}
	}
	if diff := cmp.Diff(slices.Sorted(slices.Values(audit.Operations())), slices.Compact(slices.Sorted(slices.Values(operations)))); diff != "" {
		t.Errorf("known operations (-) and those of the routes (+):\n%s", diff)
	}
}

// If a client sends a secret API key instead of the key's id, the secret does not reach the audit log.
func TestKeyInPathIsNotRecorded(t *testing.T) {
	t.Parallel()
	h, _, log := auditedRoutes(t, apitest.NewSite(t))
	w := apitest.Ask{Method: "POST", Path: admintest.KeysPath + "/" + apitest.KeyOf("writer") + "/revoke"}.Want(t, h, 404)
	if got := changesOf(t, log, w.Header().Get("X-Request-Id")); got != "RevokeKey key" {
		t.Errorf("got %q", got)
	}
}
