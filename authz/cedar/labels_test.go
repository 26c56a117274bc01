package cedar

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

func TestPoliciesByLabel(t *testing.T) {
	t.Parallel()
	labels := &state.Labels{
		Object: map[string]string{"pii": "yes", "tier": "gold"},
		Fields: map[int32]*state.FieldLabels{3: {Labels: map[string]string{"secret": ""}}},
	}
	const permit = `permit (principal, action, resource);`
	for _, tc := range []struct {
		text           string
		known, unknown bool // whether a load is allowed
	}{
		{permit + `forbid (principal, action, resource is Floeberg::Table) when { resource.labels.contains("pii") };`, false, false},
		{permit + `forbid (principal, action, resource) when { resource has labels && resource.labels.contains("tier=gold") };`, false, false},
		{permit + `forbid (principal, action, resource is Floeberg::Table) when { resource.labels.contains("tier=silver") };`, true, false},
		{permit + `forbid (principal, action, resource is Floeberg::Table) when { resource.labels.contains("secret") };`, true, false}, // a column's
		{permit + `forbid (principal, action, resource is Floeberg::Table) unless { resource.labels.contains("public") };`, false, false},
		{`permit (principal, action == Floeberg::Action::"LoadTable", resource) when { resource.labels.containsAny(["pii", "x"]) };`, true, false},
		{permit, true, true},
	} {
		s := Sets{Cluster: compile(t, tc.text, "")}
		if uses := strings.Contains(tc.text, "labels"); s.UseLabels() != uses {
			t.Errorf("%s: uses labels: %v", tc.text, !uses)
		}
		r := loadOf("g")
		if got := s.Decide(r); got.Allowed != tc.unknown {
			t.Errorf("%s: unknown labels: %+v", tc.text, got)
		}
		r.Resource.Labels = labels
		if got := s.Decide(r); got.Allowed != tc.known {
			t.Errorf("%s: %+v", tc.text, got)
		}
	}
	for text, want := range map[string]string{
		`forbid (principal, action, resource) when { resource.labels.contains("pii") };`:                                                 "resource has labels &&",
		`forbid (principal, action, resource is Floeberg::Table) when { resource.label.contains("pii") };`:                               "label",
		`forbid (principal, action, resource is Floeberg::Table) when { Floeberg::Table::"prod/a/t".labels.contains("pii") };`:           "write resource.labels",
		`forbid (principal, action, resource is Floeberg::Table) when { resource.labels == "pii" };`:                                     "String",
		`@column_mask("{\"labels\":{\"pii\":\"hide\"}}") permit (principal, action == Floeberg::Action::"LoadTable", resource);`:         "unknown action",
		`@column_mask("{\"labels\":{\"labels\":{\"a\":\"b\"}}}") permit (principal, action == Floeberg::Action::"LoadTable", resource);`: "unknown action",
	} {
		if _, err := Compile(text, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestMasksByLabel(t *testing.T) {
	t.Parallel()
	s := Sets{Cluster: compile(t, `@column_mask("{\"labels\":{\"pii\":\"show-last-4\",\"level=3\":\"replace-with-null\"},\"ssn\":\"replace-with-null\"}")
		permit (principal, action == Floeberg::Action::"LoadTable", resource);
		@id("only") @column_mask("{\"labels\":{\"pii\":\"show-last-4\"}}") permit (principal, action == Floeberg::Action::"LoadTable", resource);`, "")}
	masks := func(labels *state.Labels) []string {
		r := loadOf("g")
		r.Resource.Labels = labels
		d := s.Decide(r)
		var out []string
		for _, r := range d.Restricted() {
			if r.Unreadable != "" {
				out = append(out, r.Unreadable)
				continue
			}
			for _, m := range r.Masks {
				out = append(out, strings.TrimSpace(strings.Join([]string{m.Column, m.Label, strings.Repeat("i", m.Field)}, " ")))
			}
		}
		return out
	}
	if diff := cmp.Diff([]string{"level=3", "pii", "ssn"}, masks(&state.Labels{})); diff != "" {
		t.Errorf("no labels (-want +got):\n%s", diff)
	}
	labelled := &state.Labels{Fields: map[int32]*state.FieldLabels{
		1: {Labels: map[string]string{"level": "3"}}, 2: {Labels: map[string]string{"pii": "", "level": "2"}}, 3: {Labels: map[string]string{"pii": "yes"}},
	}}
	if diff := cmp.Diff([]string{"level=3", "level=3 i", "pii", "pii ii", "pii iii", "ssn", "pii", "pii ii", "pii iii"}, masks(labelled)); diff != "" {
		t.Errorf("labels (-want +got):\n%s", diff)
	}
	if got := masks(nil); len(got) != 2 || !strings.Contains(got[0], "unknown") {
		t.Errorf("unknown labels: %q", got)
	}
}

func TestEffectOfALabel(t *testing.T) {
	t.Parallel()
	const (
		head           = ` (principal, action, resource is Floeberg::Table) `
		permit, forbid = `permit` + head, `forbid` + head
		mask           = `@column_mask("{\"labels\":{\"a\":\"replace-with-null\"}}") `
		a, b           = `resource.labels.contains("a")`, `resource.labels.contains("b")`
		permitA        = permit + `when { ` + a + ` };`
	)
	// Each case has the cluster's policies, and optionally the warehouse's after "---". The label is a=1.
	for want, cases := range map[authz.LabelEffect][]string{
		authz.LabelUnused: {
			mask + permit + `;`,
			permit + `when { ` + b + ` && resource.name == "a" };`,
			permit + `unless { resource.labels.contains("a=2") };`,
		},
		authz.LabelOpens: {
			permitA,
			permitA + mask + permit + `;`,
			permit + `when { resource has labels && resource.labels.containsAll(["a=1", "b"]) } unless { principal.name == "a" };`,
			permit + `when { ` + a + ` && !` + b + ` || resource.name == "t" };`,
			permit + `when { ` + a + ` } unless { ` + b + ` };`,
			permit + `when { resource["labels"].contains("a=1") }; ---` + forbid + `when { resource.labels.contains("a=2") };`,
		},
		authz.LabelCloses: {
			forbid + `when { resource has labels && ` + a + ` } unless { principal.name == "a" };`,
			forbid + `when { resource.labels.containsAny(["a=1", "b"]) || !(resource.name == "t") };`,
		},
		authz.LabelAmbiguous: {
			permit + `unless { ` + a + ` };`,
			forbid + `unless { ` + a + ` };`,
			permit + `when { !(` + a + ` || ` + b + `) };`,
			forbid + `when { !` + a + ` };`,
			permit + `when { ` + a + ` == false };`,
			permit + `when { if ` + a + ` then false else true };`,
			mask + permitA,
			permitA + `---` + forbid + `when { resource.labels.contains("a=1") };`,
			permitA + `---` + forbid + `when { resource.labels.isEmpty() };`,
			permit + `when { ["b"].containsAll(resource.labels) };`,
			permit + `when { resource.labels.contains(principal.name) };`,
			permit + `when { resource.labels.containsAny(["b", principal.name]) };`,
			permit + `when { (if ` + b + ` then resource.labels else ["c"]).contains("a") };`,
		},
	} {
		for _, text := range cases {
			ofCluster, ofWarehouse, _ := strings.Cut(text, "---")
			cluster, err := Compile(ofCluster, "")
			if err != nil {
				t.Fatal(err)
			}
			warehouse, err := Compile(ofWarehouse, "prod")
			if err != nil {
				t.Fatal(err)
			}
			if use := (Sets{Cluster: cluster, Warehouse: warehouse}).LabelUse(); !use.Any || use.EffectOf("a", "1") != want {
				t.Errorf("%s: %+v, want the effect %d", text, use, want)
			}
		}
	}
}
