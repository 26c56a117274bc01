// Package protocol tests what clients see of the Iceberg REST protocol: bugs that other catalogs had, requests of
// released clients, and requests that compete. The tests share a cluster of three real nodes in the test's process. A
// test that stops a node belongs to test/suites/cluster.
package protocol
