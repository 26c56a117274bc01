package app_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// Each span reaches the collector, and the log has the trace's ID.
func TestTracing(t *testing.T) {
	t.Parallel()
	var sent output.Buffer
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Tenant") != "lake" {
			t.Errorf("headers %v", r.Header)
		}
		_, _ = io.Copy(&sent, r.Body)
	}))
	defer collector.Close()
	n := startReady(t, t.TempDir(), flags{
		"bootstrap-key": adminKey, "slow-request": "1ns", "log-level": "debug",
		"tracing-endpoint": collector.URL, "tracing-headers": "X-Tenant=lake", "tracing-ratio": "0", "tracing-service": "catalog",
	})
	n.must(t, 200, "POST", namespaces, `{"namespace":["untraced"]}`)
	const traceID = "4bf92f3577b34da6a3ce929d0e0e4736"
	r := n.request(t, http.MethodPost, namespaces, strings.NewReader(`{"namespace":["traced"]}`))
	r.Header.Set("Traceparent", "00-"+traceID+"-00f067aa0ba902b7-01")
	res, err := n.client.Do(r)
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatal(res, err)
	}
	_ = res.Body.Close()
	await.True(t, "the trace", func() bool { return strings.Contains(sent.String(), traceID) })
	for _, part := range []string{
		`"POST /v1/{prefix}/namespaces"`, `"consensus"`, `"raft"`, `"authorization"`, `"body"`, `"answer"`, `"parentSpanId":"00f067aa0ba902b7"`,
		`{"key":"service.name","value":{"stringValue":"catalog"}}`, `{"key":"http.response.status_code","value":{"intValue":"200"}}`,
	} {
		if !strings.Contains(sent.String(), part) {
			t.Errorf("no %s in %s", part, sent.String())
		}
	}
	if strings.Count(sent.String(), `"kind":2`) != 1 || strings.Contains(sent.String(), adminKey) {
		t.Errorf("more than the traced request: %s", sent.String())
	}
	for _, message := range []string{`msg="slow request"`, "msg=request"} {
		await.True(t, message+" with the trace's ID", func() bool {
			for line := range strings.Lines(n.log.String()) {
				if strings.Contains(line, message) && strings.Contains(line, "trace_id="+traceID) {
					return true
				}
			}
			return false
		})
	}
	if dropped, counted := n.scrape(t)["floeberg_trace_spans_dropped_total"]; dropped != 0 || !counted {
		t.Errorf("%v spans dropped, counted: %t", dropped, counted)
	}
}

// A client sends one request that it traces and one that it doesn't.
func TestTracingObeysOpenTelemetry(t *testing.T) {
	t.Parallel()
	const sampled, unsampled = "4bf92f3577b34da6a3ce929d0e0e4736", "0af7651916cd43dd8448eb211c80319c"
	for _, test := range []struct {
		name, value        string
		sampled, unsampled bool // reach the collector
		logged             bool
	}{
		{"OTEL_SDK_DISABLED", "true", false, false, true},
		{"OTEL_TRACES_EXPORTER", "none", false, false, true},
		{"tracing-sampler", "always_off", false, false, false},
		{"OTEL_TRACES_SAMPLER", "always_on", true, true, false},
		{"OTEL_TRACES_SAMPLER", "xray", true, false, true},
	} {
		t.Run(test.name+"="+test.value, func(t *testing.T) {
			t.Parallel()
			var sent output.Buffer
			collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(&sent, r.Body) }))
			defer collector.Close()
			n := startReady(t, t.TempDir(), flags{"bootstrap-key": adminKey, "tracing-endpoint": collector.URL, test.name: test.value})
			for id, decision := range map[string]string{sampled: "01", unsampled: "00"} {
				r := n.request(t, http.MethodGet, namespaces, http.NoBody)
				r.Header.Set("Traceparent", "00-"+id+"-00f067aa0ba902b7-"+decision)
				res, err := n.client.Do(r)
				if err != nil {
					t.Fatal(err)
				}
				_ = res.Body.Close()
			}
			n.stop(t) // sends the last spans
			if got := sent.String(); strings.Contains(got, sampled) != test.sampled || strings.Contains(got, unsampled) != test.unsampled {
				t.Errorf("the collector got %q", got)
			}
			if logged := strings.Contains(n.log.String(), "variable="+test.name); logged != test.logged {
				t.Errorf("the log names the variable: %t", logged)
			}
		})
	}
}
