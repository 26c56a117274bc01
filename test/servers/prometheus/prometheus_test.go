//go:build engines

package prometheus_test

import (
	"os/exec"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/floeberg/floeberg/test/servers/prometheus"
)

// TestAlerts checks with made-up metrics when each alert fires, and what it says.
func TestAlerts(t *testing.T) {
	t.Parallel()
	out, err := exec.Command(prometheus.Binary(t, "promtool"), "test", "rules", "rules.test.yml").CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	var file struct {
		Tests []struct {
			Alerts []struct {
				Name     string `yaml:"alertname"`
				Expected []struct {
					Labels map[string]string `yaml:"exp_labels"`
				} `yaml:"exp_alerts"`
			} `yaml:"alert_rule_test"`
		}
	}
	if err := yaml.Unmarshal([]byte(prometheus.File(t, "test/servers/prometheus/rules.test.yml")), &file); err != nil {
		t.Fatal(err)
	}
	silent, fires := map[string]bool{}, map[string]bool{}
	for _, test := range file.Tests {
		for _, a := range test.Alerts {
			silent[a.Name] = silent[a.Name] || len(a.Expected) == 0
			for _, e := range a.Expected {
				fires[a.Name+e.Labels["severity"]] = true
			}
		}
	}
	manual := prometheus.File(t, "docs/metrics.md") + prometheus.File(t, "docs/problems.md")
	for _, r := range prometheus.Rules(t) {
		if !strings.Contains(manual, "`"+r.Alert+"`") && r.Alert != "" {
			t.Errorf("the manual does not name %s", r.Alert)
		}
		if severity := r.Labels["severity"]; r.Alert != "" && (!silent[r.Alert] || !fires[r.Alert+severity]) {
			t.Errorf("%s (%s): is there a test in which it is silent: %v, and one in which it fires: %v", r.Alert, severity, silent[r.Alert], fires[r.Alert+severity])
		}
	}
}

// TestDashboard checks the dashboard for mistakes that Grafana does not report. If panels overlap, Grafana silently moves them. If two panels
// have the same id, they don't work.
func TestDashboard(t *testing.T) {
	t.Parallel()
	panels := prometheus.Dashboard(t)
	ids, cells := map[int]bool{}, map[[2]int]string{}
	for i := range panels {
		p := &panels[i]
		if ids[p.ID] {
			t.Errorf("%s: another panel has the id %d", p.Title, p.ID)
		}
		ids[p.ID] = true
		for x := p.GridPos.X; x < p.GridPos.X+p.GridPos.W; x++ {
			for y := p.GridPos.Y; y < p.GridPos.Y+p.GridPos.H; y++ {
				if other := cells[[2]int{x, y}]; other != "" || x >= 24 {
					t.Fatalf("%s overlaps with %q or is too wide", p.Title, other)
				}
				cells[[2]int{x, y}] = p.Title
			}
		}
		if p.Type == "row" {
			continue
		}
		byVariable := prometheus.Datasource{Type: "prometheus", UID: "${datasource}"}
		if p.Datasource != byVariable || len(p.Targets) == 0 {
			t.Errorf("%s has %d queries to %v", p.Title, len(p.Targets), p.Datasource)
		}
		for _, target := range p.Targets {
			if target.Datasource != byVariable {
				t.Errorf("%s queries %v", p.Title, target.Datasource)
			}
		}
	}
}
