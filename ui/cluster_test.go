package ui_test

import (
	"net/http"
	"testing"
)

func TestTrafficOnClusterPage(t *testing.T) {
	t.Parallel()
	a := newAPI()
	const traffic = "GET /management/v1/cluster/traffic"
	a.responses[traffic] = `{"step_seconds":60,"missing":[{"node":"n3","reason":"no service"}],"intervals":[
		{"start":"2026-01-02T03:00:00Z","nodes":1,"requests":600,"p50_seconds":0.002,"p99_seconds":1.5},
		{"start":"2026-01-02T03:05:00Z","nodes":2,"requests":0},
		{"start":"2026-01-02T03:06:00Z","nodes":2,"requests":1200,"client_errors":30,"server_errors":6,"p50_seconds":0.001,"p99_seconds":0.25},
		{"start":"2026-01-02T03:10:00Z","nodes":2,"requests":1}]}`
	w := get(t, a, "/ui/cluster")
	wantWords(t, w, "1,801 requests to the Iceberg API since 03:00 UTC, with 30 client errors (4xx) and 6 server errors (5xx).",
		"The requests of n3 are missing", "A node started at 03:05 UTC")
	// The curve of the request rate has two gaps, and its vertical axis ends at 20.
	wantText(t, w, http.StatusOK, `d="M0 50H100M500 100H600V0H700"`, `y="0.0%" dy="4" text-anchor="end">20<`, `x="50.0%" y="100%" dy="19" text-anchor="middle">03:05<`,
		"5xx: last –, highest 0.1.", "p99: last –, highest 1.5 s.")

	a.responses[traffic] = `{"step_seconds":15,"intervals":[{"start":"2026-01-02T03:00:00Z","nodes":1}]}`
	wantWords(t, get(t, a, "/ui/cluster"), "0 requests", "Latency")
	delete(a.responses, traffic)
	wantWords(t, get(t, a, "/ui/cluster"), "The requests can't be shown", "tolerates the loss of one node")
}

func TestMachinesShowLeaderVirtualIPAndLag(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/cluster"] = `{"leader":"n1","virtual_ip":{"address":"10.0.0.10","holders":["n2"]},"members":[{"id":"n1","role":"leader","health":"healthy","lag":0},
		{"id":"n2","role":"voter","health":"unhealthy","lag":1200,"version":"v1"},{"id":"n3","role":"voter","health":"unreachable"}]}`
	wantWords(t, get(t, a, "/ui/cluster"), "n1 leader healthy Lag: none", "n3 voter unreachable Lag: unknown",
		"n2 voter unhealthy Lag: 1,200 log entries Disk free: – Version: v1 Virtual IP: holds 10.0.0.10")
}
