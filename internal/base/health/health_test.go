package health_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/internal/base/health"
)

var (
	minor = health.Register(health.Kind{Code: "minor", Severity: health.Info})
	major = health.Register(health.Kind{Code: "major", Severity: health.Critical})
)

func TestSortKeepsTheOrderWithinASeverity(t *testing.T) {
	t.Parallel()
	problems := slices.Concat(minor.Problems("c"), major.Problems("b", "a"))
	health.Sort(problems)
	if got := health.Messages(problems); !slices.Equal(got, []string{"b", "a", "c"}) {
		t.Errorf("got %q", got)
	}
}

func TestProblemsOfAnotherVersion(t *testing.T) {
	t.Parallel()
	newer := &health.Kind{Code: "newer", Severity: health.Warning, Runbook: "a.md#b"}
	sent := []health.Problem{major.Problemf("a").On("n1"), newer.Problemf("b")}
	encoded, err := json.Marshal(sent)
	if err != nil {
		t.Fatal(err)
	}
	var got []health.Problem
	if err := json.Unmarshal(encoded, &got); err != nil {
		t.Fatal(err)
	}
	if got[0] != sent[0] || *got[1].Kind != *newer {
		t.Errorf("got %v", got)
	}
	if json.Unmarshal([]byte(`[{}]`), &got) == nil {
		t.Error("a problem without a kind is accepted")
	}
}

func TestCodesAreUnique(t *testing.T) {
	t.Parallel()
	defer func() {
		if recover() == nil || !slices.Equal(health.Kinds(), []*health.Kind{major, minor}) {
			t.Error("a second kind with the same code is accepted")
		}
	}()
	health.Register(health.Kind{Code: "minor"})
}
