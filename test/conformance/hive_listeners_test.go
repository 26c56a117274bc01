//go:build long_hive

package conformance_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/hiveserver"
)

// TestHiveWithListeners migrates tables from metastores with a plugin that sees each request first.
func TestHiveWithListeners(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"2", "3", "4"} {
		t.Run(version, func(t *testing.T) {
			s := newHiveSite(t, hiveserver.Options{Jars: hiveJars(t, version), JavaFlags: javaFlags(), WithListener: true}, 1)
			s.startClients(t, version)
			t.Run("released", s.checkReleasedFence)
			t.Run("entries", func(t *testing.T) { s.checkEntries(t, version) })
			t.Run("move", func(t *testing.T) { s.checkMove(t, version) })
		})
	}
}
