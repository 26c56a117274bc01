package cedar

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func compile(t testing.TB, text, scope string) *Set {
	t.Helper()
	s, err := Compile(text, scope)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return s
}

// The error for an invalid policy names the policy, the position and the fix.
func TestWhatIsMisspeltIsRefused(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ name, text, scope, want string }{
		{"action", "\n\n@id(\"x\")\npermit(principal, action == Floeberg::Action::\"LoadTabel\", resource);", "", `policy "x", line 4, column 29: unknown action "LoadTabel"; did you mean LoadTable?`},
		{"action in a list", `permit(principal, action in [Floeberg::Action::"Read", Floeberg::Action::"Wirte"], resource);`, "", `did you mean Write?`},
		{"action in a condition", `permit(principal, action, resource) when { action == Floeberg::Action::"DropTabel" };`, "", `did you mean DropTable?`},
		{"action without its prefix", `permit(principal, action == Action::"LoadTable", resource);`, "", `write Floeberg::Action::"LoadTable"`},
		{"type", `permit(principal, action, resource in Floeberg::Namespce::"prod/a");`, "", `policy "policy-1", line 1, column 39: unknown type Floeberg::Namespce; did you mean Floeberg::Namespace?`},
		{"type without its prefix", `permit(principal in Group::"a", action, resource);`, "", `did you mean Floeberg::Group?`},
		{"type in is", `permit(principal, action, resource is Floeberg::Tabel);`, "", `did you mean Floeberg::Table?`},
		{"type in a condition", `permit(principal, action, resource) when { resource is Tables };`, "", `did you mean Floeberg::Table?`},
		{"unlike all types", `permit(principal is Qqqqqqqqqqqqqq, action, resource);`, "", `the known ones are Floeberg::Cluster, Floeberg::Group`},
		{"attribute", `permit(principal, action == Floeberg::Action::"LoadTable", resource) when { resource.nmae == "x" };`, "", "attribute `nmae` on entity type `Floeberg::Table` not found"},
		{"attribute of the context", `permit(principal, action == Floeberg::Action::"LoadTable", resource) when { context.sourceip.isLoopback() };`, "", "attribute `sourceip` in context"},
		{"attribute that may be missing", `permit(principal, action == Floeberg::Action::"LoadTable", resource) when { principal.tenant.name == "x" };`, "", `with "has"`},
		{"types that don't fit", `permit(principal, action == Floeberg::Action::"LoadTable", resource) when { resource.name == 1 };`, "", "policy-1"},
		{"never applies", `permit(principal, action == Floeberg::Action::"LoadTable", resource is Floeberg::Namespace);`, "", "it can never apply"},
		{"a principal that nobody is", `permit(principal == Floeberg::Group::"x", action, resource);`, "", "it can never apply"},
		{"no id of a namespace", `permit(principal, action, resource in Floeberg::Namespace::"prod");`, "", `write Floeberg::Namespace::"WAREHOUSE/LEVEL"`},
		{"no id of a table", `permit(principal, action, resource == Floeberg::Table::"prod/t");`, "", `write Floeberg::Table::"WAREHOUSE/LEVEL/NAME"`},
		{"an id with dots is one level", `permit(principal, action, resource == Floeberg::Warehouse::"prod/a");`, "", `write Floeberg::Warehouse::"WAREHOUSE"`},
		{"an empty level", `permit(principal, action, resource in Floeberg::Namespace::"prod//a");`, "", `has an empty name`},
		{"a slash at the end", `permit(principal, action, resource in Floeberg::Namespace::"prod/a/");`, "", `has an empty name`},
		{"an escape in lower case", `permit(principal, action, resource in Floeberg::Namespace::"prod/a%2fb");`, "", `write the name "a/b" as "a%2Fb"`},
		{"an escape that need not be", `permit(principal, action, resource in Floeberg::Namespace::"prod/%61");`, "", `write the name "a" as "a"`},
		{"a percent sign", `permit(principal, action, resource in Floeberg::Namespace::"prod/50%");`, "", `write the name "50%" as "50%25"`},
		{"no cluster of that name", `permit(principal, action, resource == Floeberg::Cluster::"mine");`, "", `the only one is Floeberg::Cluster::"cluster"`},
		{"no policy set of that name", `permit(principal, action, resource == Floeberg::PolicySet::"prod");`, "", `"warehouse/"`},
		{"an annotation that does nothing", "@row_filtr(\"x > 1\")\npermit(principal, action, resource);", "", `unknown annotation @row_filtr`},
		{"two of one name", "@id(\"a\") permit(principal, action, resource);\n@id(\"a\") forbid(principal, action, resource);", "", `policy "a", line 2, column 1: another policy has this name`},
		{"no name", `@id("") permit(principal, action, resource);`, "", "invalid @id"},
		{"a name that hides", "@id(\"a\\u{202e}\") permit(principal, action, resource);", "", "invalid @id"},
		{"no policy at all", "permit(principal, action, resource)\nwhen { true }", "", "line 2, column 14: syntax error: expected ; before the end of the text"},
		{"no semicolon", "permit(principal, action, resource)\nforbid(principal, action, resource);", "", `line 2, column 7: syntax error: expected ; before forbid`},
		{"an effect that is none", "\nallow(principal, action, resource);", "", `line 2, column 6: syntax error: "(": unexpected effect: allow`},
		{"curly quotes", "// Ann’s\npermit(principal == Floeberg::User::\"a–b\", action, resource in Floeberg::Namespace::“w/n”);", "", "line 2, column 85: syntax error: the text has a curly quote (U+201C)"},
		{"a curly quote at the end", `permit(principal == Floeberg::User::"x”, action, resource);`, "", "line 1, column 39: syntax error: the text has a curly quote (U+201D)"},
		{"a no-break space", "permit(principal,\u00a0action, resource);", "", "line 1, column 18: syntax error: the text has a no-break space"},
		{"a curly quote that is allowed", `/* “ */ permit(principal == Floeberg::User::"Ann’s", action, resource)`, "", "expected ; before"},
		{"a text that does not end", `permit(principal == Floeberg::User::"x`, "", "literal not terminated"},
		{"a comment that does not end", `/* permit(principal, action, resource);`, "", "comment not terminated"},
		{"not UTF-8", "permit(principal == Floeberg::User::\"\xff\", action, resource);", "", "not valid UTF-8"},
		{"nested", "permit(principal, action, resource) when { " + strings.Repeat("(", 100) + "true" + strings.Repeat(")", 100) + " };", "", "nested more than 64 deep"},
		{"nested behind comments", "permit(principal, action, resource) when { " + strings.Repeat("( /* ) ; */ ", 100) + "true" + strings.Repeat(")", 100) + " };", "", "nested more than 64 deep"},
		{"nested behind strings", "permit(principal, action, resource) when { " + strings.Repeat(`( "\")" == ")" || `, 100) + "true" + strings.Repeat(")", 100) + " };", "", "nested more than 64 deep"},
		{"long", "permit(principal, action, resource) when { true" + strings.Repeat(" && true", 10000) + " };", "", "split it"},
		{"too long", strings.Repeat(" ", MaxTextBytes+1), "", "the limit is 4194304"},

		{"another warehouse", `permit(principal, action, resource in Floeberg::Namespace::"test/a");`, "prod", `is not in warehouse "prod"`},
		{"another warehouse in a condition", `permit(principal, action, resource) when { resource in Floeberg::Warehouse::"test" };`, "prod", `is not in warehouse "prod"`},
		{"a warehouse whose name begins alike", `permit(principal, action, resource in Floeberg::Warehouse::"prod2");`, "prod", `is not in warehouse "prod"`},
		{"another warehouse's policies", `permit(principal, action, resource == Floeberg::PolicySet::"warehouse/test");`, "prod", `is not in warehouse "prod"`},
		{"its own policies", `permit(principal, action, resource == Floeberg::PolicySet::"warehouse/prod");`, "prod", `only the cluster's policies decide about`},
		{"all policies", `permit(principal, action, resource is Floeberg::PolicySet);`, "prod", `only the cluster's policies decide about`},
		{"the cluster", `permit(principal, action, resource in Floeberg::Cluster::"cluster");`, "prod", `only the cluster's policies decide about`},
		{"keys", `permit(principal, action == Floeberg::Action::"ManageKeys", resource);`, "prod", `only the cluster's policies decide about`},
		{"the warehouse's own settings", `permit(principal, action == Floeberg::Action::"ManageWarehouse", resource);`, "prod", `only the cluster's policies decide about`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			_, err := Compile(tc.text, tc.scope)
			if !errors.Is(err, ErrInvalid) {
				t.Fatalf("%v is not ErrInvalid", err)
			}
			if !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%q, want %q", err, tc.want)
			}
			if all, ok := IsInvalid(err); !ok || len(all) == 0 {
				t.Errorf("%v has no list of errors", err)
			}
		})
	}
}

func TestWhatIsRightIsTaken(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ text, scope string }{
		{"", ""},
		{"// nothing\n/* yet ( */", "prod"},
		{DefaultText, ""},
		{`permit(principal, action, resource);`, "prod"},
		{`permit(principal, action in Floeberg::Action::"Manage", resource in Floeberg::Warehouse::"prod");`, "prod"},
		{`permit(principal in Floeberg::Tenant::"any \u{0}name/", action, resource in Floeberg::Namespace::"a b/c%2Fd");`, "a b"},
		{`@id("night") @description("no writes at night") forbid(principal, action in Floeberg::Action::"Write", resource) unless { context.time.toTime() >= duration("6h") && context.source_ip.isInRange(ip("10.0.0.0/8")) };`, ""},
		{`permit(principal, action in [Floeberg::Action::"LoadTable", Floeberg::Action::"ListTables"], resource) when { principal has tenant && resource.top == principal.tenant.name };`, ""},
		{`forbid(principal, action in Floeberg::Action::"Write", resource) unless { principal.type == "service" };`, ""},
		{`forbid(principal, action, resource) when { context.authentication == "none" || context.access == "write" };`, ""},
		{`permit(principal, action == Floeberg::Action::"LoadTable", resource) when { context.referenced_by.contains(Floeberg::View::"prod/a/v") && resource.namespace == Floeberg::Namespace::"prod/a" && resource.warehouse.name == "prod" };`, ""},
		{`permit(principal, action, resource == Floeberg::PolicySet::"warehouse/prod");`, ""},
	} {
		if s, err := Compile(tc.text, tc.scope); err != nil {
			t.Errorf("%s: %v", tc.text, err)
		} else if s.Scope() != tc.scope {
			t.Errorf("a set for %q", s.Scope())
		}
	}
}

func TestManyErrorsAreToldInBrief(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	for i := range 20 {
		fmt.Fprintf(&text, "@id(\"p%d\") permit(principal, action == Floeberg::Action::\"No%d\", resource);\n", i, i)
	}
	_, err := Compile(text.String(), "")
	all, _ := IsInvalid(err)
	if len(all) != 20 || !strings.HasSuffix(err.Error(), "; and 15 more") {
		t.Errorf("%d: %v", len(all), err)
	}
	if all[19].Policy != "p19" || all[19].Line != 20 {
		t.Errorf("the last is %+v", all[19])
	}
}

// A set that another version accepted is loaded even if it has unknown names. The known parts still apply.
func TestLoadTakesWordsThatItDoesNotKnow(t *testing.T) {
	t.Parallel()
	s, err := Load(`
		permit(principal, action == Floeberg::Action::"FlyTable", resource is Floeberg::Plane);
		permit(principal, action, resource) unless { context.weather == "bad" };
		@colour("red") permit(principal == Floeberg::User::"u", action, resource);`, "")
	if err != nil {
		t.Fatal(err)
	}
	if got := (Sets{Cluster: s}).Decide(about("u", "LoadTable", table("prod", "a", "t"))); !got.Allowed || len(got.Failures) != 1 {
		t.Errorf("%+v", got)
	}
	if got := (Sets{Cluster: s}).Decide(about("v", "LoadTable", table("prod", "a", "t"))); got.Allowed {
		t.Errorf("%+v", got)
	}
}

func FuzzCompile(f *testing.F) {
	f.Add(DefaultText, "")
	f.Add(`@id("x") forbid(principal is Floeberg::User in Floeberg::Group::"g", action in [Floeberg::Action::"Read"], resource == Floeberg::Table::"w/a/t") when { context has source_ip && ip("::1").isInRange(context.source_ip) } unless { if principal has tenant then resource.name like "a\*b*" else [1, -2].containsAny([{"a": decimal("1.0")}.a]) };`, "w")
	f.Fuzz(func(t *testing.T, text, scope string) {
		s, err := Compile(text, scope)
		if err != nil {
			if !errors.Is(err, ErrInvalid) {
				t.Fatal(err)
			}
			return
		}
		sets := Sets{Cluster: s}
		if scope != "" {
			sets = Sets{Warehouse: s}
		}
		sets.Explain(about("u", "LoadTable", table(scope, "a", "t")))
		sets.Filter(about("u", "LoadTable", namespace("w", "a")), "Table").Ranges()
	})
}

// A policy file compiles with LF, CRLF or CR line endings, and with or without a byte-order mark.
func TestFilesOfAllEditors(t *testing.T) {
	t.Parallel()
	text := "// all may read\npermit(principal, action in Floeberg::Action::\"Read\", resource);\n// nobody writes\nforbid(principal, action in Floeberg::Action::\"Write\", resource);"
	for name, saved := range map[string]string{
		"Windows": "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), "old Mac": strings.ReplaceAll(text, "\n", "\r"), "Unix": text,
	} {
		if s, err := Compile(saved, ""); err != nil || len(s.policies) != 2 {
			t.Errorf("%s: %+v, %v", name, s, err)
		}
	}
}
