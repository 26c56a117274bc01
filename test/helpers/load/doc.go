// Package load puts a cluster under load while a test injects faults: workers commit to shared tables, load them, and
// create and drop names through all nodes. Every response is checked, counted by its status code and recorded in a
// history.
package load
