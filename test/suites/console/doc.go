// Package console tests what operators see of real nodes: the web console in Chromium, and the alerts
// and the dashboard in Prometheus. `make engines` runs it.
package console
