// Package prometheus runs Prometheus with the settings from deploy/prometheus. It also reads the queries in the Prometheus rules, and in the
// dashboard in deploy/grafana.
package prometheus

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// Server is a running Prometheus.
type Server struct{ service *process.Service }

// Start runs Prometheus until the test ends. It listens on loopback and scrapes only the nodes, given as host:port. If hasty is set, alerts fire
// after a second, and their queries use an offset of seconds instead of minutes.
func Start(t testing.TB, nodes []string, hasty bool) *Server {
	t.Helper()
	dir := t.TempDir()
	config := replace(t, File(t, "deploy/prometheus/prometheus.yml"), map[string]string{
		`(?m)^  scrape_interval: .*$`:     "  scrape_interval: 1s",
		`(?m)^  evaluation_interval: .*$`: "  evaluation_interval: 500ms",
		`(?m)^    scheme: https$`:         "    scheme: http",
		`targets: \[.*\]`:                 `targets: ["` + strings.Join(nodes, `", "`) + `"]`,
	})
	rules := File(t, "deploy/prometheus/floeberg.rules.yml")
	if hasty {
		rules = replace(t, rules, map[string]string{`for: \d+[sm]\n`: "for: 1s\n", `offset \d+m`: "offset 3s"})
	}
	for name, text := range map[string]string{"prometheus.yml": config, "floeberg.rules.yml": rules} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	binary := Binary(t, "prometheus")
	return &Server{process.Serve(t, "Prometheus", func(port int) *exec.Cmd {
		return exec.Command(binary, "--config.file", filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path", filepath.Join(dir, "data"),
			"--web.listen-address", fmt.Sprintf("127.0.0.1:%d", port), "--log.level", "warn")
	}, func(port int) (string, int) { return fmt.Sprintf("http://127.0.0.1:%d/-/ready", port), http.StatusOK })}
}

// Series is one time series in a query's result. For a range query, Times holds the times of its samples.
type Series struct {
	Labels map[string]string
	Times  []time.Time
}

// Query returns the labels of a query's results.
func (s *Server) Query(ctx context.Context, query string) (labels []map[string]string, err error) {
	found, err := s.QuerySeries(ctx, query)
	for _, series := range found {
		labels = append(labels, series.Labels)
	}
	return labels, err
}

// QuerySeries returns the results of a query.
func (s *Server) QuerySeries(ctx context.Context, query string) ([]Series, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.service.Address()+"/api/v1/query?query="+url.QueryEscape(query), nil)
	if err != nil {
		return nil, err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	var response struct {
		Error string
		Data  struct {
			Result []struct {
				Metric map[string]string
				Values [][2]json.Number
			}
		}
	}
	if err := json.NewDecoder(res.Body).Decode(&response); err != nil {
		return nil, err
	}
	if response.Error != "" {
		return nil, fmt.Errorf("%s: %s", query, response.Error)
	}
	out := make([]Series, 0, len(response.Data.Result))
	for _, r := range response.Data.Result {
		series := Series{Labels: r.Metric}
		for _, sample := range r.Values {
			seconds, err := sample[0].Float64()
			if err != nil {
				return nil, err
			}
			series.Times = append(series.Times, time.UnixMilli(int64(seconds*1000)))
		}
		out = append(out, series)
	}
	return out, nil
}

// Rule is an alert, or a query whose result is recorded.
type Rule struct {
	Record, Alert, Expr string
	// For is how long an alert is pending before it fires.
	For                 string
	Labels, Annotations map[string]string
}

// Rules returns the rules from deploy/prometheus.
func Rules(t testing.TB) []Rule {
	t.Helper()
	var file struct{ Groups []struct{ Rules []Rule } }
	if err := yaml.Unmarshal([]byte(File(t, "deploy/prometheus/floeberg.rules.yml")), &file); err != nil {
		t.Fatal(err)
	}
	var out []Rule
	for _, group := range file.Groups {
		out = append(out, group.Rules...)
	}
	return out
}

// Binary returns the path of prometheus or promtool.
func Binary(t testing.TB, name string) string {
	t.Helper()
	cmd := exec.Command(filepath.Join(root(t), "test", "tools", "prometheus.sh"))
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("looking for Prometheus: %v", err)
	}
	return filepath.Join(strings.TrimSpace(string(out)), name)
}

// File returns a file of this module.
func File(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root(t), filepath.FromSlash(path)))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func root(t testing.TB) string {
	t.Helper()
	root, err := cluster.ModuleRoot()
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// replace replaces all matches of each pattern in text. It fails the test if a pattern has no match.
func replace(t testing.TB, text string, patterns map[string]string) string {
	t.Helper()
	for pattern, by := range patterns {
		p := regexp.MustCompile(pattern)
		if !p.MatchString(text) {
			t.Fatalf("nothing matches %q in\n%s", pattern, text)
		}
		text = p.ReplaceAllLiteralString(text, by)
	}
	return text
}
