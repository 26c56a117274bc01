package prometheus

import (
	"encoding/json"
	"strings"
	"testing"
)

// Panel is a part of the dashboard.
type Panel struct {
	ID                       int
	Type, Title, Description string
	GridPos                  struct{ X, Y, W, H int }
	Datasource               Datasource
	Targets                  []struct {
		Expr       string
		Datasource Datasource
	}
}

// Datasource names a source of data.
type Datasource struct{ Type, UID string }

// Dashboard returns the panels of the dashboard in deploy/grafana.
func Dashboard(t testing.TB) []Panel {
	t.Helper()
	var file struct{ Panels []Panel }
	if err := json.Unmarshal([]byte(File(t, "deploy/grafana/floeberg.json")), &file); err != nil {
		t.Fatal(err)
	}
	return file.Panels
}

// Queries returns the panel's queries, with values for Grafana's variables.
func (p *Panel) Queries() []string {
	var out []string
	for _, target := range p.Targets {
		out = append(out, strings.NewReplacer("$job", "floeberg", "$__rate_interval", "1m").Replace(target.Expr))
	}
	return out
}
