package policy_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

var entityType = regexp.MustCompile(`([ \[])((?:User|Group|Tenant|Action|Warehouse|Namespace|Table|PolicySet)\b)`)

// qualified adds the prefix "Floeberg::" to the entity types in a policy text.
func qualified(text string) string { return entityType.ReplaceAllString(text, "${1}Floeberg::$2") }

// teamsHarness returns a harness with the table eu.sales.orders. The groups "analysts" and "mixed" each have an API key. The key in "mixed" is
// also in the group "reader".
func teamsHarness(t *testing.T) *harness {
	t.Helper()
	o := newHarness(t)
	o.site.Log.Put(t, state.NamespaceKey("default", []string{"eu"}), &state.Namespace{})
	o.site.Log.Put(t, state.NamespaceKey("default", []string{"eu", "sales"}), &state.Namespace{})
	o.site.Log.Put(t, state.TableKey("default", []string{"eu", "sales"}, "orders"), &state.Table{})
	o.site.Log.Put(t, state.APIKeyKey([]byte("1")), &state.APIKey{Id: "key-1", Name: "anna", Groups: []string{"analysts"}, Tenant: "acme"})
	o.site.Log.Put(t, state.APIKeyKey([]byte("2")), &state.APIKey{Id: "key-2", Name: "bob", Groups: []string{"mixed", "reader"}})
	var err error
	if o.Policies, err = policy.New(o.site.Ledger(), policy.Options{Issuers: []string{"https://id.example"}}); err != nil {
		t.Fatal(err)
	}
	return o
}

// wantWarning expects exactly one warning that contains says, or no warning if says is "".
func (o *harness) wantWarning(scope, text, says string) {
	o.t.Helper()
	result, err := o.Validate(o.t.Context(), ledger.Read{}, seesAll, scope, qualified(text))
	if err != nil || len(result.Problems) > 0 {
		o.t.Fatalf("%s: %+v, %v", text, result, err)
	}
	if got := result.Warnings.List; says == "" && len(got) > 0 || says != "" && (len(got) != 1 || !strings.Contains(got[0].Message, qualified(says))) {
		o.t.Errorf("%s\ngot %+v, want %q", text, got, says)
	}
}

const (
	readsSales = `permit (principal in Group::"analysts", action in Action::"Read", resource in Namespace::"default/eu/sales");`
	connects   = `permit (principal in Group::"analysts", action in Action::"Read", resource == Warehouse::"default");`
	passesEU   = `permit (principal in Group::"analysts", action in Action::"Read", resource == Namespace::"default/eu");`
)

func TestWarningOfHoldersWithoutAWay(t *testing.T) {
	t.Parallel()
	o := teamsHarness(t)
	const ownNamespace = `permit (principal, action, resource in Warehouse::"default") when { principal has tenant && resource has top && resource.top == principal.tenant.name };`
	for _, c := range [][2]string{
		{readsSales, `key "anna" in Group::"analysts" can't connect to warehouse default`},
		{readsSales + passesEU, "floeberg grant"}, // one warning covers both policies
		{readsSales + connects, `permit LoadNamespace on Namespace::"default/eu"`},
		{readsSales + connects + passesEU, ""},
		{readsSales + passesEU + strings.Replace(connects, ";", ` when { context.source_ip.isLoopback() };`, 1), ""},
		{readsSales + passesEU + strings.Replace(connects, ";", ` unless { principal in Tenant::"acme" };`, 1), "can't connect"},
		{strings.Replace(readsSales, ";", ` unless { principal.name == "anna" };`, 1), ""},
		{connects + passesEU + `permit (principal in Group::"analysts", action, resource == Table::"default/eu/sales/orders");`, `LoadNamespace on Namespace::"default/eu/sales"`},
		{strings.ReplaceAll(readsSales, "analysts", "mixed"), ""},
		{strings.ReplaceAll(readsSales, "analysts", "people"), `a member of Group::"people" without other permissions can't connect`},
		{`permit (principal == User::"key-1", action == Action::"CommitTable", resource);`, `key "anna" can't connect`},
		{`permit (principal, action == Action::"LoadTable", resource) when { principal in [Group::"mixed", Group::"analysts"] };`, `"anna"`},
		{`permit (principal in Group::"analysts", action == Action::"MaintainTable", resource);`, ""},
		{ownNamespace, "a principal without other permissions can't connect"},
		{ownNamespace + `permit (principal, action == Action::"GetConfig", resource) when { principal has tenant };`, ""},
	} {
		o.wantWarning("default", c[0], c[1])
		o.wantWarning("", cedar.DefaultText+c[0], c[1])
	}
	o.wantWarning("", cedar.DefaultText+`permit (principal in Group::"analysts", action, resource is PolicySet);`, "")
}

func TestOtherSetAndGrantsGiveTheWay(t *testing.T) {
	t.Parallel()
	o := teamsHarness(t)
	o.putPolicy(policy.Put{Scope: "default", Text: qualified(connects + passesEU)})
	o.wantWarning("", readsSales, "")
	o.wantWarning("default", readsSales, "can't connect") // the validated text replaces the warehouse's current set
	o.putPolicy(policy.Put{Text: adminsMay + qualified(connects)})
	o.wantWarning("default", readsSales+passesEU, "")

	o.wantWarning("default", readsSales, "by listing")
	grant := state.GrantName{Warehouse: "default", Holder: authz.HolderUser + "key-1", Namespace: []string{"eu", "hr"}}
	o.site.Log.Put(t, grant.Key(), &state.Grants{Grants: []*state.Grant{{Level: string(authz.LevelRead)}}})
	o.wantWarning("default", readsSales, "")
}

func TestWarningOfForbidsThatLeaveTables(t *testing.T) {
	t.Parallel()
	o := teamsHarness(t)
	const says = `write "resource in"`
	for rest, want := range map[string]string{
		`action, resource == Namespace::"default/eu")`:                         says,
		`action in Action::"Write", resource == Warehouse::"default")`:         says,
		`action == Action::"ListTables", resource == Namespace::"default/eu")`: says,
		`action, resource) when { resource == Namespace::"default/eu" }`:       says,

		`action, resource in Namespace::"default/eu")`:                            "",
		`action, resource == Table::"default/eu/sales/orders")`:                   "",
		`action == Action::"DropNamespace", resource == Namespace::"default/eu")`: "",
		`action, resource) unless { resource == Warehouse::"default" }`:           "",

		`action, resource) when { resource == Namespace::"default/eu" || resource has namespace && resource.namespace == Namespace::"default/eu" }`: "",
		`action, resource == Namespace::"default/eu"); forbid (principal, action, resource is Table in Namespace::"default/eu")`:                    "",
	} {
		o.wantWarning("default", "forbid (principal, "+rest+";", want)
	}
}

// manyTeams returns two policies for each team. The last team lacks the policy that lets it connect.
func manyTeams(head string, teams int) string {
	var text strings.Builder
	for i := range teams {
		who := fmt.Sprintf(head, i)
		fmt.Fprintf(&text, "permit ("+who+";\n", `action in Action::"Read", resource in Namespace::"default/eu"`)
		if i < teams-1 {
			fmt.Fprintf(&text, "permit ("+who+";\n", `action in Action::"Read", resource == Warehouse::"default"`)
		}
	}
	return text.String()
}

const (
	teamInHead      = `principal in Group::"team-%d", %%s)`
	teamInCondition = `principal, %%s) when { principal in Group::"team-%d" }`
)

func TestWarningAmongManyPolicies(t *testing.T) {
	t.Parallel()
	teamsHarness(t).wantWarning("default", manyTeams(teamInHead, 200), `"team-199"`)
}

// BenchmarkValidate validates 10,000 policies. Policies that name their group only in a condition can't be indexed by group.
func BenchmarkValidate(b *testing.B) {
	p, err := policy.New(apitest.NewSite(b).Ledger(), policy.Options{Issuers: []string{"https://id.example"}})
	if err != nil {
		b.Fatal(err)
	}
	for name, head := range map[string]string{"head": teamInHead, "condition": teamInCondition} {
		// Remove the references to the namespace. It does not exist, and the warnings about that would fill the list.
		text := qualified(strings.ReplaceAll(manyTeams(head, 5000), `in Namespace::"default/eu"`, `is Table in Warehouse::"default"`))
		b.Run(name+"/compile", func(b *testing.B) {
			for b.Loop() {
				if _, err := cedar.Compile(text, "default"); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run(name+"/validate", func(b *testing.B) {
			for b.Loop() {
				if result, err := p.Validate(b.Context(), ledger.Read{}, seesAll, "default", text); err != nil || result.Refusal != nil {
					b.Fatal(result, err)
				}
			}
		})
	}
}
