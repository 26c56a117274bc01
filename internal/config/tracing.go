package config

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Tracing is the settings for OpenTelemetry traces.
type Tracing struct {
	// Endpoint is the base URL of the collector; empty disables tracing.
	Endpoint string
	// Headers are sent to the collector.
	Headers map[string]string
	// Sampler is the name of one of OpenTelemetry's samplers; see Sampling.
	Sampler string
	// Ratio is the argument of the samplers that trace a share of the requests.
	Ratio float64
	// Service is the name of the service in the traces.
	Service string
	// DisabledBy names the OpenTelemetry variable that disables tracing although Endpoint is set. It is empty if there is no such
	// variable.
	DisabledBy string
	// Ignored are the variables of OpenTelemetry whose values are invalid or not supported.
	Ignored []string
}

// Sampling returns the share of requests to trace, and whether a client's own sampling decision takes precedence.
func (t Tracing) Sampling() (ratio float64, clientDecides bool) {
	sampler, clientDecides := strings.CutPrefix(t.Sampler, "parentbased_")
	switch sampler {
	case "always_on":
		return 1, clientDecides
	case "always_off":
		return 0, clientDecides
	}
	return t.Ratio, clientDecides
}

func tracingSettings() []Setting {
	return []Setting{
		{
			Name: "tracing-endpoint", Note: "no tracing", Usage: "URL of an OpenTelemetry collector that accepts OTLP over HTTP, such as http://127.0.0.1:4318", OtherEnv: "OTEL_EXPORTER_OTLP_ENDPOINT",
			parse: parseText(func(c *Config) *string { return &c.Tracing.Endpoint }, httpURL),
		},
		{
			Name: "tracing-headers", Usage: "headers for the collector, NAME=VALUE, comma-separated, with URL-encoded values; safer in the environment than as a flag", OtherEnv: "OTEL_EXPORTER_OTLP_HEADERS", Secret: true, List: true,
			parse: tracingHeaders,
		},
		{
			Name: "tracing-sampler", Default: "parentbased_traceidratio", OtherEnv: "OTEL_TRACES_SAMPLER",
			Usage: "requests to trace: always_on, always_off or traceidratio; with the prefix parentbased_, a client's traceparent header overrides the sampler",
			parse: func(c *Config, value string) error {
				c.Tracing.Sampler = strings.ToLower(value)
				if !slices.Contains([]string{"always_on", "always_off", "traceidratio"}, strings.TrimPrefix(c.Tracing.Sampler, "parentbased_")) {
					return errors.New("expected always_on, always_off or traceidratio, with or without parentbased_ in front")
				}
				return nil
			},
		},
		{
			Name: "tracing-ratio", Default: "1", Usage: "share of requests that the samplers traceidratio and parentbased_traceidratio trace, from 0 to 1", OtherEnv: "OTEL_TRACES_SAMPLER_ARG",
			parse: func(c *Config, value string) (err error) {
				c.Tracing.Ratio, err = strconv.ParseFloat(value, 64)
				if err != nil || !(c.Tracing.Ratio >= 0 && c.Tracing.Ratio <= 1) {
					return errors.New("expected a number from 0 to 1")
				}
				return nil
			},
		},
		{
			Name: "tracing-service", Default: "floeberg", Usage: "name of the service in the traces", OtherEnv: "OTEL_SERVICE_NAME",
			parse: parseText(func(c *Config) *string { return &c.Tracing.Service }, oneWord),
		},
	}
}

// readOpenTelemetry sets DisabledBy and Ignored. Load has already read the OpenTelemetry variables that correspond to settings.
func (t *Tracing) readOpenTelemetry(environ []string) {
	settings := tracingSettings()
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		var off, valid bool
		switch name {
		case "OTEL_SDK_DISABLED":
			off, valid = strings.EqualFold(value, "true"), strings.EqualFold(value, "false")
		case "OTEL_TRACES_EXPORTER":
			exporters := splitList(strings.ToLower(value))
			valid = slices.Contains(exporters, "otlp")
			off = !valid && slices.Contains(exporters, "none")
		default:
			i := slices.IndexFunc(settings, func(s Setting) bool { return s.OtherEnv == name })
			valid = i < 0 || settings[i].parse(&Config{}, value) == nil
		}
		if off {
			t.DisabledBy = name
		} else if !valid && value != "" {
			t.Ignored = append(t.Ignored, name)
		}
	}
}

func tracingHeaders(c *Config, value string) error {
	c.Tracing.Headers = make(map[string]string)
	for _, item := range splitList(value) {
		name, encoded, found := strings.Cut(item, "=")
		text, err := url.PathUnescape(strings.TrimSpace(encoded))
		if name = strings.TrimSpace(name); !found || err != nil || oneWord(name) != nil {
			return errors.New("expected NAME=VALUE,NAME=VALUE with URL-encoded values")
		}
		c.Tracing.Headers[name] = text
	}
	return nil
}
