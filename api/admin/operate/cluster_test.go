package operate_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/admin"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// revoked authenticates every request, but fails the recheck, as if the key had just been revoked.
type revoked struct{ as }

func (revoked) Recheck(context.Context, authz.Principal) error { return authn.ErrUnauthenticated }

// fakeOptions returns the required options without any state. Requests must use only the dependencies that are fakes.
func fakeOptions() admin.Options {
	return admin.Options{
		Cluster: &admintest.FakeCluster{}, History: &spy{}, Tasks: &spy{},
		Catalog: &catalog.Catalog{}, Maintenance: &maintenance.Schedule{}, Warehouses: &warehouse.Warehouses{}, Search: &search.Index{},
		Keys: &identity.Keys{}, Grants: &grant.Grants{}, Policies: &policy.Policies{},
	}
}

func askCluster(t *testing.T, f *admintest.FakeCluster, who authn.Authenticator, method, path, body string) (int, string) {
	t.Helper()
	parts := fakeOptions()
	parts.Cluster = f
	routes := admintest.Routes(t, parts)
	h, err := serve.New(serve.Options{Authenticator: who, Authorizer: apitest.ReadyMade(t), NodeID: "n1", Logger: slog.New(slog.DiscardHandler)}, routes)
	if err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, "/management/v1"+path, strings.NewReader(body)))
	return w.Code, w.Body.String()
}

func TestClusterStatusIsShownWhole(t *testing.T) {
	t.Parallel()
	f := &admintest.FakeCluster{State: management.ClusterStatus{
		ClusterID: new("c"), Leader: new("n2"), Term: 3, CommitIndex: 9, FailureTolerance: 1, Warnings: []string{"w"},
		Problems: []management.HealthProblem{{Code: "c", Severity: "info", Summary: "s", Message: "w", Runbook: "r"}},
		Members: []management.Member{
			{
				ID: "n1", Role: "voter", Health: "healthy", HTTP: "h", Cluster: "c", Gossip: "g", Version: "v",
				AppliedIndex: new(uint64(7)), Lag: new(uint64(2)), LastContactMs: new(int64(5)), DiskFreeBytes: new(uint64(9)),
			},
			{ID: "n2", Role: "leader", Health: "unreachable"},
		},
		Leaders: []management.Leadership{{Leader: new("n2"), Term: 3, Since: time.Unix(0, 0).UTC()}},
	}}
	members := `[{"id":"n1","role":"voter","health":"healthy","http":"h","cluster":"c","gossip":"g","version":"v","applied_index":7,"lag":2,"last_contact_ms":5,"disk_free_bytes":9},` +
		`{"id":"n2","role":"leader","health":"unreachable","http":"","cluster":"","gossip":"","version":"","applied_index":null,"lag":null,"last_contact_ms":null,"disk_free_bytes":null}]`
	for path, want := range map[string]string{
		"/cluster": `{"cluster_id":"c","leader":"n2","term":3,"commit_index":9,"failure_tolerance":1,"snapshot_age_seconds":null,"warnings":["w"],` +
			`"problems":[{"code":"c","severity":"info","node":"","summary":"s","message":"w","runbook":"r"}],"members":` + members + `,"leaders":[{"leader":"n2","term":3,"since":"1970-01-01T00:00:00Z"}],` +
			`"history":{"oldest_revision":4,"oldest_at":"1970-01-01T00:00:00Z","newest_revision":8,"bytes":1,"max_bytes":2,"max_age_seconds":60,"purges_on_hold":false,"reach_seconds":0,"cut_by_size":false}}`,
		"/members": `{"members":` + members + `}`,
	} {
		// The key is not rechecked, because the status is needed most when there is no quorum for a recheck.
		if code, body := askCluster(t, f, revoked{as(authz.GroupAdmin)}, http.MethodGet, path, ""); code != http.StatusOK || body != want {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
}

func TestMembershipChanges(t *testing.T) {
	t.Parallel()
	f := &admintest.FakeCluster{State: management.ClusterStatus{Leader: new("n3")}}
	for _, tc := range [][3]string{ // path, body, response
		{"/cluster/join", `{"addresses":["a:1","b:2"]}`, `{"id":"n1","result":"joined"}`},
		{"/cluster/leave", ``, `{"id":"n1","result":"left"}`},
		{"/cluster/transfer", ``, `{"id":"n3","result":"leads"}`},
		{"/cluster/transfer", `{"to":"n2"}`, `{"id":"n2","result":"leads"}`},
		{"/cluster/members/n4/remove", ``, `{"id":"n4","result":"removed"}`},
		{"/cluster/members/n%2F4/promote", ``, `{"id":"n/4","result":"promoted"}`},
		{"/cluster/members/n4/demote", ``, `{"id":"n4","result":"demoted"}`},
		{"/cluster/upgrade/finish", ``, `{"command_version":3}`},
		{"/cluster/keep", ``, `{"takes_changes":true}`},
	} {
		if code, body := askCluster(t, f, as(authz.GroupAdmin), http.MethodPost, tc[0], tc[1]); code != http.StatusOK || body != tc[2] {
			t.Errorf("%s %s: %d %s", tc[0], tc[1], code, body)
		}
	}
	want := []string{"join [a:1 b:2]", "leave", "transfer ", "transfer n2", "remove n4", "promote n/4", "demote n4", "finish", "keep"}
	if diff := cmp.Diff(want, f.Asked); diff != "" {
		t.Error(diff)
	}
}

// Just after a leadership transfer, the node may not have heard from the new leader yet. The response must still name
// that leader.
func TestTransferNamesWhoeverLeads(t *testing.T) {
	t.Parallel()
	f := &admintest.FakeCluster{State: management.ClusterStatus{Leader: new("n1")}, Elected: new("n3")}
	f.Transferred = func() { f.State.Leader = nil }
	if code, body := askCluster(t, f, as(authz.GroupAdmin), http.MethodPost, "/cluster/transfer", ""); code != http.StatusOK || body != `{"id":"n3","result":"leads"}` {
		t.Errorf("%d %s", code, body)
	}
}

func TestMembershipChangesAreRefused(t *testing.T) {
	t.Parallel()
	changes := []string{"/cluster/leave", "/cluster/transfer", "/cluster/members/n4/remove", "/cluster/members/n4/promote", "/cluster/members/n4/demote", "/cluster/upgrade/finish", "/cluster/keep"}
	f := &admintest.FakeCluster{}
	for _, body := range []string{"", "[]", "{}", `{"addresses":[]}`, `{"addresses":[null]}`, `{"addresses":"a:1"}`, `{"addresses":["a"]}`, `{"addresses":[":1"]}`} {
		if code, response := askCluster(t, f, as(authz.GroupAdmin), http.MethodPost, "/cluster/join", body); code != http.StatusBadRequest {
			t.Errorf("join %s: %d %s", body, code, response)
		}
	}
	if code, response := askCluster(t, f, as(authz.GroupAdmin), http.MethodPost, "/cluster/transfer", `{"to":3}`); code != http.StatusBadRequest {
		t.Errorf("transfer to a number: %d %s", code, response)
	}
	for _, path := range changes {
		for _, group := range []string{authz.GroupReader, authz.GroupWriter, authz.GroupAuditor, "nobody"} {
			if code, _ := askCluster(t, f, as(group), http.MethodPost, path, ""); code != http.StatusForbidden {
				t.Errorf("%s as %s: %d", path, group, code)
			}
		}
		if code, _ := askCluster(t, f, revoked{as(authz.GroupAdmin)}, http.MethodPost, path, ""); code != http.StatusUnauthorized {
			t.Errorf("%s with a key that is gone: %d", path, code)
		}
	}
	if len(f.Asked) > 0 {
		t.Errorf("the cluster was asked: %v", f.Asked)
	}
	for kind, want := range map[ledger.Kind]struct {
		code int
		name string
	}{
		ledger.KindMembershipRefused: {http.StatusConflict, "MembershipRefusedException"},
		ledger.KindNoSuchNode:        {http.StatusNotFound, "NoSuchNodeException"},
		ledger.KindUnavailable:       {http.StatusServiceUnavailable, "ServiceUnavailableException"},
		ledger.KindCommitUnknown:     {http.StatusInternalServerError, "CommitStateUnknownException"},
	} {
		f.Err = &ledger.Error{Kind: kind, Message: "3 voters, 1 responds"}
		for _, path := range changes {
			code, body := askCluster(t, f, as(authz.GroupAdmin), http.MethodPost, path, "")
			var told struct {
				Error struct {
					Message, Type string
					Code          int
				}
			}
			if err := json.NewDecoder(bytes.NewBufferString(body)).Decode(&told); err != nil || code != want.code ||
				told.Error.Type != want.name || told.Error.Code != code || told.Error.Message != "3 voters, 1 responds" {
				t.Errorf("%s after %s: %d %s %v", path, kind, code, body, err)
			}
		}
	}
	f.Err = errors.New("a defect")
	for _, path := range []string{"/cluster", "/members"} {
		if code, _ := askCluster(t, f, as(authz.GroupAdmin), http.MethodGet, path, ""); code != http.StatusInternalServerError {
			t.Errorf("%s: %d", path, code)
		}
		if code, _ := askCluster(t, &admintest.FakeCluster{}, as(authz.GroupReader), http.MethodGet, path, ""); code != http.StatusForbidden {
			t.Errorf("%s as a reader: %d", path, code)
		}
	}
	if _, err := admin.Routes(admin.Options{Catalog: &catalog.Catalog{}}); err == nil {
		t.Error("no cluster is enough")
	}
}

func TestClusterVerification(t *testing.T) {
	t.Parallel()
	f := &admintest.FakeCluster{}
	for query, deep := range map[string]bool{"": false, "?deep=false": false, "?deep=true": true} {
		want := fmt.Sprintf(`{"ok":false,"index":7,"checksum":"0a0b","deep":%t,"nodes":[`+
			`{"id":"n1","index":7,"checksum":"0a0b","result":"ok","reason":null},`+
			`{"id":"n2","index":null,"checksum":null,"result":"unreachable","reason":"it is away"}]}`, deep)
		if code, body := askCluster(t, f, as(authz.GroupAdmin), http.MethodGet, "/cluster/verify"+query, ""); code != http.StatusOK || body != want {
			t.Errorf("%s: %d %s", query, code, body)
		}
	}
	asked := len(f.Asked)
	if code, body := askCluster(t, f, as(authz.GroupAdmin), http.MethodGet, "/cluster/verify?deep=yes", ""); code != http.StatusBadRequest {
		t.Errorf("deep=yes: %d %s", code, body)
	}
	if code, _ := askCluster(t, f, as(authz.GroupReader), http.MethodGet, "/cluster/verify", ""); code != http.StatusForbidden {
		t.Errorf("as a reader: %d", code)
	}
	if len(f.Asked) != asked {
		t.Errorf("the cluster was asked: %v", f.Asked)
	}
	f.Err = &ledger.Error{Kind: ledger.KindUnavailable, Message: "not yet in a cluster"}
	if code, _ := askCluster(t, f, as(authz.GroupAdmin), http.MethodGet, "/cluster/verify", ""); code != http.StatusServiceUnavailable {
		t.Errorf("in no cluster: %d", code)
	}
}

// An operation on the cluster runs no transaction, so no precondition detects that the caller's key was revoked. Every route of this kind,
// including any future route, must therefore recheck the permission before it acts.
func TestOperationsWithAKeyThatIsGone(t *testing.T) {
	t.Parallel()
	f := &admintest.FakeCluster{}
	parts := fakeOptions()
	parts.Cluster = f
	routes := admintest.Routes(t, parts)
	operations := 0
	for _, r := range routes {
		if !r.Operates || !r.Change {
			continue
		}
		operations++
		path := strings.NewReplacer("{", "", "}", "").Replace(strings.TrimPrefix(r.Path, "/management/v1"))
		if code, body := askCluster(t, f, revoked{as(authz.GroupAdmin)}, r.Method, path, "{}"); code != http.StatusUnauthorized {
			t.Errorf("%s %s with a key that is gone: %d %s", r.Method, path, code, body)
		}
		for _, group := range []string{authz.GroupWriter, authz.GroupReader, authz.GroupAuditor} {
			if code, body := askCluster(t, f, as(group), r.Method, path, "{}"); code != http.StatusForbidden {
				t.Errorf("%s %s as %s: %d %s", r.Method, path, group, code, body)
			}
		}
	}
	if operations < 12 || len(f.Asked) > 0 {
		t.Errorf("%d operations; the cluster was asked: %v", operations, f.Asked)
	}
}
