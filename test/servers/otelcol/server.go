// Package otelcol runs an OpenTelemetry Collector on a free loopback port, and records the spans that the Collector exports.
package otelcol

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"slices"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/process"
)

// Version is the version of the Collector that test/tools/otelcol.sh builds.
const Version = "v0.165.0"

// Span is a span of a node.
type Span struct {
	Node                                string
	TraceID, SpanID, ParentSpanID, Name string
}

// Collector is a running Collector.
type Collector struct {
	// Endpoint is http://127.0.0.1:port.
	Endpoint string

	mu    sync.Mutex
	spans []Span
}

// Start runs a Collector until the test ends.
func Start(t testing.TB) *Collector {
	t.Helper()
	binary := process.Tool(t, "otelcol.sh", "otelcol-"+Version, "collector")
	c := &Collector{}
	next := httptest.NewServer(c)
	t.Cleanup(next.Close)
	service := process.Serve(t, "the Collector", func(port int) *exec.Cmd {
		return exec.Command(binary, "--config", fmt.Sprintf(`yaml:{receivers: {otlp: {protocols: {http: {endpoint: "127.0.0.1:%d"}}}},
			exporters: {otlp_http: {endpoint: %q, encoding: json, compression: none, sending_queue: {enabled: false}}},
			service: {pipelines: {traces: {receivers: [otlp], exporters: [otlp_http]}}}}`, port, next.URL))
	}, func(port int) (string, int) {
		return fmt.Sprintf("http://127.0.0.1:%d/v1/traces", port), http.StatusMethodNotAllowed
	})
	c.Endpoint = "http://" + service.Address()
	return c
}

// Spans returns the spans of a trace.
func (c *Collector) Spans(traceID string) []Span {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.spans), func(s Span) bool { return s.TraceID != traceID })
}

// ServeHTTP implements http.Handler: it receives what the Collector passes on.
func (c *Collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct {
		ResourceSpans []struct {
			Resource struct {
				Attributes []struct {
					Key   string
					Value struct{ StringValue string }
				}
			}
			ScopeSpans []struct{ Spans []Span }
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, resource := range body.ResourceSpans {
		node := ""
		for _, a := range resource.Resource.Attributes {
			if a.Key == "service.instance.id" {
				node = a.Value.StringValue
			}
		}
		for _, scope := range resource.ScopeSpans {
			for _, s := range scope.Spans {
				s.Node = node
				c.spans = append(c.spans, s)
			}
		}
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write([]byte("{}"))
}
