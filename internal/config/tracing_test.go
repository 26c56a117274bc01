package config_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/config"
)

// OpenTelemetry's variables apply to all processes on a machine. So floeberg's own variables override them, and an invalid value
// never prevents a start.
func TestVariablesOfOpenTelemetry(t *testing.T) {
	t.Parallel()
	for environ, change := range map[string]func(*config.Tracing){
		"OTEL_EXPORTER_OTLP_ENDPOINT=http://a:4318 OTEL_EXPORTER_OTLP_HEADERS=k=v OTEL_TRACES_SAMPLER_ARG=0.5 OTEL_SERVICE_NAME=lake OTEL_OTHER=x": func(c *config.Tracing) {
			c.Endpoint, c.Headers, c.Ratio, c.Service = "http://a:4318", map[string]string{"k": "v"}, 0.5, "lake"
		},
		"FLOEBERG_TRACING_ENDPOINT=http://b OTEL_EXPORTER_OTLP_ENDPOINT=http://a OTEL_SERVICE_NAME=lake FLOEBERG_TRACING_SERVICE=own": func(c *config.Tracing) {
			c.Endpoint, c.Service = "http://b", "own"
		},
		"OTEL_EXPORTER_OTLP_ENDPOINT=a:4317 OTEL_TRACES_SAMPLER=jaeger_remote OTEL_TRACES_SAMPLER_ARG=endpoint=http://a": func(c *config.Tracing) {
			c.Ignored = []string{"OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_TRACES_SAMPLER", "OTEL_TRACES_SAMPLER_ARG"}
		},
		"OTEL_SDK_DISABLED= OTEL_TRACES_EXPORTER= OTEL_TRACES_SAMPLER= OTEL_SERVICE_NAME=": func(*config.Tracing) {},
		"OTEL_SDK_DISABLED=False OTEL_TRACES_EXPORTER=console,otlp":                        func(*config.Tracing) {},
		"OTEL_SDK_DISABLED=TRUE OTEL_TRACES_EXPORTER=otlp":                                 func(c *config.Tracing) { c.DisabledBy = "OTEL_SDK_DISABLED" },
		"OTEL_TRACES_EXPORTER=None OTEL_SDK_DISABLED=false":                                func(c *config.Tracing) { c.DisabledBy = "OTEL_TRACES_EXPORTER" },
		"OTEL_SDK_DISABLED=1 OTEL_TRACES_EXPORTER=zipkin":                                  func(c *config.Tracing) { c.Ignored = []string{"OTEL_SDK_DISABLED", "OTEL_TRACES_EXPORTER"} },
	} {
		want := config.Tracing{Sampler: "parentbased_traceidratio", Ratio: 1, Service: "floeberg"}
		change(&want)
		c, err := load(t, config.Sources{Environ: strings.Fields(environ)})
		if err != nil {
			t.Errorf("%s: %v", environ, err)
		} else if diff := cmp.Diff(want, c.Tracing); diff != "" {
			t.Errorf("%s: %s", environ, diff)
		}
	}
}

func TestSamplers(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		sampler, argument string
		ratio             float64
		clientDecides     bool
	}{
		{"always_on", "0.25", 1, false},
		{"ALWAYS_OFF", "0.25", 0, false},
		{"traceidratio", "0.25", 0.25, false},
		{"traceidratio", "", 1, false},
		{"traceidratio", "2", 1, false},
		{"parentbased_always_on", "0.25", 1, true},
		{"parentbased_always_off", "0.25", 0, true},
		{"parentbased_traceidratio", "0.25", 0.25, true},
		{"xray", "", 1, true},
		{"", "0.25", 0.25, true},
	} {
		c, err := load(t, config.Sources{Environ: []string{"OTEL_TRACES_SAMPLER=" + test.sampler, "OTEL_TRACES_SAMPLER_ARG=" + test.argument}})
		if err != nil {
			t.Fatal(err)
		}
		if ratio, clientDecides := c.Tracing.Sampling(); ratio != test.ratio || clientDecides != test.clientDecides {
			t.Errorf("%+v: got %v, %t", test, ratio, clientDecides)
		}
	}
}
