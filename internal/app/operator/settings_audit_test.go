package operator_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/app/operator"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/config"
)

func TestAuditDefaultsOfTwoReleasesDoNotDiffer(t *testing.T) {
	t.Parallel()
	const name = "audit-on-failure"
	current := func(value string) map[string]string {
		cfg, err := config.Load(config.Sources{Flags: map[string]string{name: value}})
		if err != nil {
			t.Fatal(err)
		}
		return cfg.Shared()
	}
	standard := current("refuse-without-file")
	if standard[name] != "refuse" {
		t.Errorf("a node of 0.7 compares its default with %q", standard[name])
	}
	for _, c := range []struct {
		other map[string]string
		want  string
	}{
		{map[string]string{name: "refuse"}, ""},
		{map[string]string{name: "count"}, "(n1: refuse-without-file; n2: count)"},
		{standard, ""},
		{current("refuse"), "(n1: refuse-without-file; n2: refuse)"},
	} {
		settings := operator.Settings{Warehouse: func() string { return "default" }}
		problems := settings.Compare([]peers.Reply[map[string]string]{{Node: "n1", Response: standard}, {Node: "n2", Response: c.other}})
		got := ""
		for _, p := range problems {
			got += p.Message
		}
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("beside %s: got %q, want %q", c.other[name], got, c.want)
		}
	}
}
