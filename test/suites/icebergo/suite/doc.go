// Package suite tests the REST client of iceberg-go, the Iceberg library for Go. It is a separate
// module, so that the product does not depend on that library. test/suites/icebergo runs it against three
// nodes, and test/conformance against Iceberg's reference server.
package suite
