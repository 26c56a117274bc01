package access_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// logs has the audit log of each node. A node with a nil log is unreachable.
type logs map[string]*audit.Log

func (l logs) Nodes() []string {
	var out []string
	for node := range l {
		out = append(out, node)
	}
	return out
}

func (l logs) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	if l[node] == nil {
		return nil, errors.New("connection refused")
	}
	return l[node].Handle(ctx, request)
}

// auditedCluster serves the nodes' audit logs. It has no replicated state, and therefore no stored heads of the audit
// hash chains.
type auditedCluster struct{ *audit.Trail }

func (auditedCluster) Heads(context.Context, ledger.Read) ([]audit.Head, error) {
	return []audit.Head{}, nil
}

func (c auditedCluster) VerifyAll(ctx context.Context) ([]audit.NodeVerification, error) {
	return c.Trail.VerifyAll(ctx, nil)
}

// auditNode returns the node n1, which serves the audit logs of all nodes.
func auditNode(t testing.TB, l logs) (*apitest.Site, http.Handler) {
	t.Helper()
	s := apitest.NewSite(t)
	parts := admintest.Options(s, s.Catalog(), policy.Options{})
	parts.Audit = auditedCluster{&audit.Trail{Peers: l}}
	routes := admintest.Routes(t, parts)
	opts := s.Options("n1")
	opts.Audit = l["n1"]
	return s, s.Handler(opts, routes)
}

const auditPath = "/management/v1/audit"

// all returns the records of all pages of a listing.
func all(t *testing.T, h http.Handler, query url.Values) []audit.Record {
	t.Helper()
	var out []audit.Record
	for {
		page := apitest.Decode[management.AuditList](t, apitest.Ask{Method: "GET", Path: auditPath + "?" + query.Encode(), As: "auditor"}.Want(t, h, 200))
		out = append(out, page.Records...)
		if page.NextPageToken == "" {
			return out
		}
		query.Set("page_token", page.NextPageToken)
	}
}

// A listing has each record of each node exactly once, with any page size, even while new records arrive.
func TestListAudit(t *testing.T) {
	t.Parallel()
	l := logs{"n1": admintest.OpenAuditLog(t, "n1"), "n2": admintest.OpenAuditLog(t, "n2"), "n3": admintest.OpenAuditLog(t, "n3")}
	_, h := auditNode(t, l)
	want := map[string]bool{}
	for i := range 50 {
		for node, log := range l {
			id := fmt.Sprintf("%s-%d", node, i)
			want[id] = true
			log.Add(audit.Record{Event: audit.Decision, Decision: audit.Deny, Action: "LoadTable", Principal: "p", RequestID: id})
		}
	}
	for _, size := range []string{"", "1", "7", "150", "1000", "5000"} {
		query := url.Values{"principal": {"p"}}
		if size != "" {
			query.Set("page_size", size)
		}
		seen := map[string]bool{}
		last := time.Now().Add(time.Hour)
		for _, r := range all(t, h, query) {
			if seen[r.RequestID] || !want[r.RequestID] {
				t.Errorf("page size %q: %s", size, r.RequestID)
			}
			seen[r.RequestID] = true
			if r.Time.After(last) {
				t.Errorf("page size %q: %v comes after %v", size, r.Time, last)
			}
			last = r.Time
		}
		if len(seen) != len(want) {
			t.Errorf("page size %q: %d of %d", size, len(seen), len(want))
		}
	}
}

func TestFilterAudit(t *testing.T) {
	t.Parallel()
	l := logs{"n1": admintest.OpenAuditLog(t, "n1"), "n2": admintest.OpenAuditLog(t, "n2")}
	_, h := auditNode(t, l)
	table := func(warehouse string, name ...string) *audit.Resource {
		last := len(name) - 1
		return &audit.Resource{Kind: "Table", Warehouse: warehouse, Namespace: name[:last], Name: name[last]}
	}
	l["n1"].Add(audit.Record{Event: audit.Decision, Decision: audit.Deny, Action: "LoadTable", Principal: "p", Tenant: "a", RequestID: "1", Resource: table("w", "a", "b", "t")})
	l["n1"].Add(audit.Record{Event: audit.Outcome, Action: "DropTable", Principal: "p", Tenant: "a", RequestID: "2", Resource: table("w", "a.b", "t")})
	l["n2"].Add(audit.Record{Event: audit.Decision, Decision: audit.Allow, Action: "DropTable", Principal: "q", Tenant: "b", RequestID: "3", Resource: table("v", "a", "b", "tt")})
	middle := time.Now().UTC()
	l["n2"].Add(audit.Record{Event: audit.Decision, Decision: audit.Deny, Action: "ListTables", Principal: "q", RequestID: "4", Resource: &audit.Resource{Kind: "Namespace", Warehouse: "w", Namespace: []string{"a"}}})
	l["n1"].Add(audit.Record{
		Event: audit.Outcome, Operation: "RenameTable", Action: "RenameTable", Principal: "r", PrincipalName: "quentin", RequestID: "5",
		Resource: &audit.Resource{Kind: "Warehouse", Warehouse: "x"}, Object: table("x", "old", "t"), To: table("x", "new", "t"),
	})
	l["n1"].Add(audit.Record{
		Event: audit.Decision, Decision: audit.Deny, Operation: "RevokeKey", Action: "ManageKeys", Principal: "r", PrincipalName: "quentin", RequestID: "6",
		Object: &audit.Resource{Kind: audit.KindKey, ID: "key-1"},
	})
	l["n1"].Add(audit.Record{Event: audit.Outcome, Operation: "CreateWarehouse", RequestID: "7", Object: &audit.Resource{Kind: "Warehouse", Warehouse: "lake"}})
	for query, want := range map[string][]string{
		"principal=p":                         {"2", "1"},
		"principal=P":                         {},
		"tenant=b":                            {"3"},
		"action=DropTable":                    {"3", "2"},
		"decision=deny":                       {"6", "4", "1"},
		"except_action=DropTable&warehouse=w": {"4", "1"},
		"decision=allow&principal=q":          {"3"},
		"event=outcome":                       {"7", "5", "2"},
		"request_id=3":                        {"3"},
		"node=n2&decision=deny":               {"4"},
		"principal=quentin":                   {"6", "5"},
		"action=RenameTable":                  {"5"},
		"action=RevokeKey":                    {"6"},
		"action=ManageKeys":                   {"6"},
		"changes=true":                        {"7", "6", "5", "2"},
		"changes=true&decision=deny":          {"6"},
		"resource=old%1Ft":                    {"5"},
		"resource=new&warehouse=x":            {"5"},
		"resource=key-1":                      {"6"},
		"resource=lake":                       {"7"},
		"warehouse=w":                         {"4", "2", "1"},
		"resource=a":                          {"4", "3", "1"},
		"resource=a%1Fb":                      {"3", "1"},
		"resource=a%1Fb%1Ft":                  {"1"},
		"resource=a.b":                        {"2"},
		"resource=a%1Fb%1Ft%1Fx":              {},
		"resource=a&warehouse=w":              {"4", "1"},
		"since=" + url.QueryEscape(middle.Format(time.RFC3339Nano)) + "&decision=deny": {"6", "4"},
		"until=" + url.QueryEscape(middle.Format(time.RFC3339Nano)) + "&decision=deny": {"1"},
	} {
		values, err := url.ParseQuery(query)
		if err != nil {
			t.Fatal(err)
		}
		got := []string{}
		for _, r := range all(t, h, values) {
			got = append(got, r.RequestID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", query, got, want)
		}
	}
	for _, query := range []string{"decision=maybe", "event=x", "since=yesterday", "until=2026", "page_size=0", "page_size=x", "page_token=x", "page_token=e30", "since=a&since=b"} {
		apitest.Ask{Method: "GET", Path: auditPath + "?" + query}.WantError(t, h, 400, "BadRequestException")
	}
}

// Audit records of older versions name no key and no operation. Filtering by a key's id or by changes must still find these records.
func TestFilterOlderRecords(t *testing.T) {
	t.Parallel()
	l := logs{"n1": admintest.OpenAuditLog(t, "n1")}
	_, h := auditNode(t, l)
	next := apitest.Decode[management.NewKey](t, apitest.Ask{Method: "POST", Path: admintest.KeysPath + "/id-writer/rotate", Body: "{}"}.Want(t, h, 200))
	for _, r := range []audit.Record{
		{RequestID: "old drop", Principal: "id-writer", Action: "DropTable"},
		{RequestID: "old load", Principal: "id-writer", Action: "LoadTable"},
		{RequestID: "first key", Principal: "id-writer", KeyID: "id-writer", Action: "DropTable", Operation: "DropTable"},
		{RequestID: "bundle", Principal: "id-writer", KeyID: next.ID, Action: "ManageCluster"},
		{RequestID: "user", Principal: "oidc:https://idp#ann", PrincipalName: "ann", Action: "LoadTable"},
		{RequestID: "namesake", Principal: "id-other", PrincipalName: "oidc:https://idp#ann", Action: "LoadTable"},
	} {
		r.Event, r.Decision = audit.Decision, audit.Deny
		l["n1"].Add(r)
	}
	for _, tc := range []struct{ principal, changes, want string }{
		{next.ID, "false", "bundle, old load, old drop"}, {"id-writer", "true", "first key, old drop"}, {"oidc:https://idp#ann", "false", "user"},
	} {
		var got []string
		for _, r := range all(t, h, url.Values{"principal": {tc.principal}, "changes": {tc.changes}}) {
			got = append(got, r.RequestID)
		}
		if strings.Join(got, ", ") != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}

// An invalid filter gets an error, and never looks like an empty log.
func TestErrorsInAuditFilters(t *testing.T) {
	t.Parallel()
	_, h := auditNode(t, logs{"n1": admintest.OpenAuditLog(t, "n1")})
	for status, cases := range map[int]map[string]string{
		400: {
			"action=droptable": `did you mean \"DropTable\"?`, "action=CreateKeys": `did you mean \"CreateKey\"?`, "action=xyz": "must be one of ActAsEngine, ",
			"except_action=ReadAudits": `did you mean \"ReadAudit\"?`, "event=outcomes": `did you mean \"outcome\"?`, "decision=denied": `did you mean \"deny\"?`,
			"node=N1": `did you mean \"n1\"?`, "since=2026-02-01T00:00:00Z&until=2026-01-01T00:00:00Z": "earlier than until",
			"decision=allow&event=outcome": "have no decision", "changes=true&decision=allow": "by its outcome", "changes=true&event=begin": "not changes",
			"action=DropTable&except_action=DropTable": "the same",
		},
		200: {
			"principal=Writer": `did you mean \"writer\"?`, "principal=key-0123456789abcdef": "no API key has", "action=LoadView": "only recorded for tables",
			"action=CreateKey": "without an operation", "resource=default%1Fsales": "not with its warehouse", "warehouse=defualt": "spelled exactly",
			"since=2999-01-01T00:00:00Z": "in the future",
		},
	} {
		for query, says := range cases {
			if w := (apitest.Ask{Method: "GET", Path: auditPath + "?" + query}).Want(t, h, status); !strings.Contains(w.Body.String(), says) {
				t.Errorf("%s: %s, want %s", query, w.Body, says)
			}
		}
	}
}

// The page size does not affect the result of a search through several nodes' records.
func TestFiltersOnSeveralNodes(t *testing.T) {
	t.Parallel()
	l := logs{"n1": admintest.OpenAuditLog(t, "n1"), "n2": admintest.OpenAuditLog(t, "n2")}
	var want []string
	for i := range 60 {
		r := audit.Record{Event: audit.Events()[1+i%2], PrincipalName: fmt.Sprint("p", i%5), RequestID: fmt.Sprint(i)}
		if l[fmt.Sprint("n", 1+i/7%2)].Add(r); r.Event == audit.Outcome && r.PrincipalName == "p1" {
			want = append(want, r.RequestID)
		}
	}
	slices.Sort(want)
	for _, size := range []int{1, 4, 100} {
		var got []string
		for after := (&audit.Position{}); after != nil; {
			page, err := (&audit.Trail{Peers: l}).Find(t.Context(), audit.Query{Caller: "p1", Changes: true}, *after, size)
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range page.Records {
				got = append(got, r.RequestID)
			}
			after = page.Next
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("pages of %d: %v, want %v", size, got, want)
		}
	}
}

// The response names the nodes that could not be reached.
func TestAuditOfNodesThatDoNotRespond(t *testing.T) {
	t.Parallel()
	l := logs{"n1": admintest.OpenAuditLog(t, "n1"), "n2": nil}
	_, h := auditNode(t, l)
	page := apitest.Decode[management.AuditList](t, apitest.Ask{Method: "GET", Path: auditPath}.Want(t, h, 200))
	if len(page.Missing) != 1 || page.Missing[0].Node != "n2" || len(page.Records) == 0 {
		t.Errorf("%+v", page)
	}
	v := apitest.Decode[management.AuditVerification](t, apitest.Ask{Method: "GET", Path: auditPath + "/verify"}.Want(t, h, 200))
	if v.OK || len(v.Nodes) != 2 {
		t.Errorf("%+v", v)
	}
}

// Only admins and auditors may read the audit log, and their reads are audited.
func TestWhoReadsTheAuditLog(t *testing.T) {
	t.Parallel()
	l := logs{"n1": admintest.OpenAuditLog(t, "n1")}
	_, h := auditNode(t, l)
	for _, path := range []string{auditPath, auditPath + "/heads", auditPath + "/verify"} {
		for _, as := range []string{authz.GroupAdmin, authz.GroupAuditor} {
			apitest.Ask{Method: "GET", Path: path, As: as}.Want(t, h, 200)
		}
		for _, as := range []string{authz.GroupReader, authz.GroupWriter} {
			apitest.Ask{Method: "GET", Path: path, As: as}.WantError(t, h, 403, "ForbiddenException")
		}
		apitest.Ask{Method: "GET", Path: path, As: apitest.NoKey}.WantError(t, h, 401, "NotAuthorizedException")
	}
	for decision, want := range map[audit.Verdict]int{audit.Allow: 6, audit.Deny: 6} {
		if got := admintest.FindRecords(t, l["n1"], audit.Query{Action: "ReadAudit", Decision: decision}, audit.Position{}, 100); len(got) != want {
			t.Errorf("%s: %+v", decision, got)
		}
	}
}

// An audit record has enough data to evaluate its authorization request again.
func TestDecisionsCanBeMadeAgain(t *testing.T) {
	t.Parallel()
	l := logs{"n1": admintest.OpenAuditLog(t, "n1")}
	_, h := auditNode(t, l)
	apitest.Ask{Method: "GET", Path: "/management/v1/tasks", As: "reader"}.Want(t, h, 403)
	apitest.Ask{Method: "GET", Path: auditPath, As: "auditor"}.Want(t, h, 200)
	page, err := (&audit.Trail{Peers: l}).Decisions(t.Context(), 10)
	if err != nil || len(page.Records) != 2 {
		t.Fatalf("%+v %v", page, err)
	}
	for _, r := range page.Records {
		p := authz.Principal{ID: r.Principal, Name: r.PrincipalName, Tenant: r.Tenant, Groups: r.Groups}
		resource := authz.Resource{Kind: authz.Kind(r.Resource.Kind), Warehouse: r.Resource.Warehouse, Namespace: r.Resource.Namespace, Name: r.Resource.Name}
		decision, err := apitest.ReadyMade(t).Authorize(t.Context(), authz.Request{Principal: p, Action: authz.Action(r.Action), Resource: resource}, true)
		if err != nil || decision.Allowed != (r.Decision == audit.Allow) {
			t.Errorf("%+v: %v %v", r, decision, err)
		}
	}
}
