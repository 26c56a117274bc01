package policy_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

var seesAll = policy.Viewer{May: func(authz.Action, authz.Resource) bool { return true }}

// forbid returns a policy that names an entity, such as Table::"w/n/t".
func forbid(entity string) string {
	if typ, _, _ := strings.Cut(entity, ":"); typ == "User" || typ == "Group" || typ == "Tenant" {
		return "forbid (principal in Floeberg::" + entity + ", action, resource);\n"
	}
	return "forbid (principal, action, resource in Floeberg::" + entity + ");\n"
}

// checkWarning expects exactly one warning about an entity, ending in want, or no warning if want is "".
func checkWarning(t *testing.T, p *policy.Policies, by policy.Viewer, entity, want string) {
	t.Helper()
	result, err := p.Validate(t.Context(), ledger.Read{}, by, "", forbid(entity))
	if err != nil || len(result.Problems) > 0 {
		t.Fatalf("%s: %+v, %v", entity, result, err)
	}
	got := result.Warnings
	if want == "" && len(got.List)+got.Unchecked > 0 || want != "" && (len(got.List) != 1 || !strings.HasSuffix(got.List[0].Message, want)) {
		t.Errorf("%s: got %+v, want %q", entity, got, want)
	}
}

func meant(entity string) string { return "; did you mean Floeberg::" + entity + "?" }

func TestWarnings(t *testing.T) {
	t.Parallel()
	o := newHarness(t)
	for _, path := range [][]string{{"raw"}, {"raw", "kafka"}, {"v1.2"}, {"a/b"}} {
		o.site.Log.Put(t, state.NamespaceKey("default", path), &state.Namespace{})
	}
	o.site.Log.Put(t, state.TableKey("default", []string{"raw", "kafka"}, "events"), &state.Table{})
	o.site.Log.Put(t, state.ViewKey("default", []string{"raw"}, "latest"), &state.ViewEntry{})
	for _, key := range []*state.APIKey{
		{Id: "key-1", Name: "etl", Groups: []string{"sales"}, Tenant: "acme"},
		{Id: "key-3", Name: "spark", Principal: "key-2"},
		{Id: "key-4", Name: "spark"},
		{Id: "key-5", Name: "leaked", Groups: []string{"gone"}, RevokedMs: 1},
	} {
		o.site.Log.Put(t, state.APIKeyKey([]byte(key.GetId())), key)
	}
	kafka, events := `Namespace::"default/raw/kafka"`, `Table::"default/raw/kafka/events"`
	for entity, want := range map[string]string{
		kafka: "", events: "", `View::"default/raw/latest"`: "", `Warehouse::"other"`: "", `Namespace::"default/v1.2"`: "", `Namespace::"default/a%2Fb"`: "",
		`PolicySet::"cluster"`: "", `PolicySet::"warehouse/other"`: "", `Cluster::"cluster"`: "",
		`User::"key-1"`: "", `User::"key-2"`: "", `Group::"sales"`: "", `Tenant::"acme"`: "",

		`Namespace::"default/raw.kafka"`:        meant(kafka),
		`Namespace::"default/RAW/Kafka"`:        meant(kafka),
		`Namespace::"default/raw/kafak"`:        meant(kafka),
		`Namespace::"raw/kafka"`:                meant(kafka),
		`Namespace::"defualt/raw.kafka"`:        meant(kafka),
		`Namespace::"default/v1/2"`:             meant(`Namespace::"default/v1.2"`),
		`Table::"default/raw/kafka"`:            meant(kafka),
		`Table::"default/raw.kafka/event"`:      meant(events),
		`Table::"raw/kafka/events"`:             meant(events),
		`Namespace::"default/raw.kafka.events"`: meant(events),
		`Table::"default/raw/latest"`:           meant(`View::"default/raw/latest"`),
		`Warehouse::"Default"`:                  meant(`Warehouse::"default"`),
		`Warehouse::"raw"`:                      meant(`Namespace::"default/raw"`),
		`PolicySet::"warehouse/othr"`:           meant(`PolicySet::"warehouse/other"`),
		`PolicySet::"warehouse/raw"`:            "matches no warehouse that you may see",
		`Namespace::"default/future"`:           "matches no namespace that you may see",
		`Namespace::"default/..."`:              "matches no namespace that you may see",
		`View::"default/raw/future"`:            "matches no view that you may see",

		`User::"etl"`:                       meant(`User::"key-1"`),
		`User::"ETL"`:                       meant(`User::"key-1"`),
		`User::"key-3"`:                     meant(`User::"key-2"`),
		`User::"spark"`:                     meant(`User::"key-2" or Floeberg::User::"key-4"`),
		`User::"sales"`:                     meant(`Group::"sales"`),
		`User::"ann@example.com"`:           "and not its name",
		`User::"leaked"`:                    "and not its name",
		`User::"oidc:https://id.example#7"`: "with an --oidc-issuer of this node",
		`User::"cert:cn:spark"`:             "has no --tls-client-name",
		`Group::"etl"`:                      meant(`User::"key-1"`),
		`Group::"admins"`:                   meant(`Group::"admin"`),
		`Group::"acme"`:                     meant(`Tenant::"acme"`),
		`Group::"gone"`:                     "as a member",
		`Tenant::"Acme"`:                    meant(`Tenant::"acme"`),
	} {
		checkWarning(t, o.Policies, seesAll, entity, want)
	}

	member := seesAll
	member.Principal.Tenant = "rival"
	checkWarning(t, o.Policies, member, `User::"etl"`, "and not its name")
	checkWarning(t, o.Policies, member, `Tenant::"acme"`, "as a member")

	open, err := policy.New(o.site.Ledger(), policy.Options{Issuers: []string{"https://id.example"}, Certificates: true})
	if err != nil {
		t.Fatal(err)
	}
	for entity, want := range map[string]string{
		`User::"oidc:https://id.example#7"`: "", `User::"cert:cn:spark"`: "", `Group::"crew"`: "", `Tenant::"initech"`: "",
		`User::"oidc:https://id.example/#7"`: meant(`User::"oidc:https://id.example#7"`),
		`Group::"Sales"`:                     meant(`Group::"sales"`),
	} {
		checkWarning(t, open, seesAll, entity, want)
	}

	// The error for an invalid id also suggests a correction, but only from the names that the viewer may see.
	blind := policy.Viewer{May: func(authz.Action, authz.Resource) bool { return false }}
	for _, c := range []struct {
		by                  policy.Viewer
		scope, entity, want string
	}{
		{seesAll, "", `Namespace::"raw.kafka"`, meant(kafka)},
		{seesAll, "", `Table::"default/raw.kafka.events"`, meant(events)},
		{seesAll, "", `Table::"raw.kafka.events"`, meant(events)},
		{seesAll, "default", `Namespace::"raw.kafka"`, meant(kafka)},
		{seesAll, "default", `Namespace::"raw/kafka"`, meant(kafka)},
		{seesAll, "", `Namespace::"future"`, "for each further level"},
		{blind, "", `Namespace::"raw.kafka"`, "for each further level"},
	} {
		result, err := o.Validate(t.Context(), ledger.Read{}, c.by, c.scope, forbid(c.entity))
		if err != nil || len(result.Problems) != 1 || !strings.HasSuffix(result.Problems[0].Message, c.want) {
			t.Errorf("%s in %q: got %+v, %v, want %q", c.entity, c.scope, result, err, c.want)
		}
	}

	for condition, want := range map[string]int{
		`principal == Floeberg::Group::"sales"`: 1, `Floeberg::Group::"sales" != principal`: 1, `principal == Floeberg::Tenant::"acme"`: 1,
		`principal in Floeberg::Group::"sales"`: 0, `principal == Floeberg::User::"key-1"`: 0,
		`principal has tenant && principal.tenant == Floeberg::Tenant::"acme"`: 0,
	} {
		result, err := o.Validate(t.Context(), ledger.Read{}, seesAll, "", "forbid (principal, action, resource) when { "+condition+" };")
		if err != nil || len(result.Problems) > 0 || len(result.Warnings.List) != want ||
			want > 0 && !strings.Contains(result.Warnings.List[0].Message, `write "principal in"`) {
			t.Errorf("%s: got %+v, %v", condition, result, err)
		}
	}

	// Each policy gets its own warning, also for an id in a condition.
	text := forbid(`User::"etl"`) + "@id(\"second\")\r\npermit (principal, action, resource)\r\n  unless { principal in [Floeberg::User::\"etl\"] };"
	result, err := o.Validate(t.Context(), ledger.Read{}, seesAll, "default", text)
	if err != nil || len(result.Warnings.List) != 2 {
		t.Fatalf("%+v, %v", result, err)
	}
	if w := result.Warnings.List[1]; w.Policy != "second" || w.Line != 4 || w.Column != 26 {
		t.Errorf("got %+v", w)
	}
}

// countedLog counts the keys that scans visit.
type countedLog struct {
	ledger.Log
	state.Reader
	keys int
}

func (l *countedLog) View(ctx context.Context, c cluster.Consistency, age time.Duration) (*state.View, error) {
	v, err := l.Log.View(ctx, c, age)
	if err == nil {
		l.Reader, v.Reader = v.Reader, l
	}
	return v, err
}

func (l *countedLog) Scan(r state.KeyRange, visit func([]byte, state.Value) bool) error {
	return l.Reader.Scan(r, func(key []byte, v state.Value) bool { l.keys++; return visit(key, v) })
}

// The cost of computing warnings grows neither with the number of tables nor with the number of unknown ids.
func TestWarningsAreBounded(t *testing.T) {
	t.Parallel()
	site := apitest.NewSite(t)
	site.Log.Put(t, state.NamespaceKey("default", []string{"n"}), &state.Namespace{})
	tx := &command.Transaction{}
	for i := range 20_000 {
		tx.Writes = append(tx.Writes, command.PutValue(state.TableKey("default", []string{"n"}, fmt.Sprintf("table_%05d", i)), nil))
	}
	if _, err := site.Ledger().Apply(t.Context(), tx); err != nil {
		t.Fatal(err)
	}
	log := &countedLog{Log: site.Log}
	p, err := policy.New(ledger.New(log, ledger.Options{}), policy.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, slip := range []string{"Table_19876", "table_19876s"} {
		log.keys = 0
		checkWarning(t, p, seesAll, `Table::"default/n/`+slip+`"`, meant(`Table::"default/n/table_19876"`))
		if log.keys > 5000 {
			t.Errorf("%s: %d keys were read", slip, log.keys)
		}
	}
	var text strings.Builder
	for i := range 500 {
		text.WriteString(forbid(fmt.Sprintf(`Table::"default/n/table_x%d"`, i)))
	}
	log.keys = 0
	result, err := p.Validate(t.Context(), ledger.Read{}, seesAll, "", text.String())
	if err != nil || len(result.Warnings.List) != 100 || result.Warnings.Unchecked != 400 || log.keys > 301_000 {
		t.Errorf("%+v, %v; %d keys were read", result, err, log.keys)
	}
}
