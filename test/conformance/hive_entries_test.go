//go:build long_hive

package conformance_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/hiveserver"
)

// TestHiveWithoutLocks fences Iceberg tables in a metastore that can't take locks, because its SQL database lacks Hive's lock tables.
func TestHiveWithoutLocks(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"2", "3"} {
		t.Run(version, func(t *testing.T) {
			s := newHiveSite(t, hiveserver.Options{Jars: hiveJars(t, version), JavaFlags: javaFlags(), WithoutLocks: true}, 1)
			s.startClients(t, version)
			s.checkEntries(t, version)
			s.do(t, "create", "sales.orders")
			s.refused(t, "", "append", "old", "sales.orders", 1)
		})
	}
}

// TestHiveWithoutDirectSQL fences tables in a metastore with direct SQL turned off. Such a metastore fails every update that is
// conditional on the table's metadata location.
func TestHiveWithoutDirectSQL(t *testing.T) {
	t.Parallel()
	s := newHiveSite(t, hiveserver.Options{Jars: hiveJars(t, "4"), JavaFlags: append(javaFlags(), "-Dmetastore.try.direct.sql=false")}, 1)
	s.startClients(t, "4")
	s.checkMove(t, "4")
}
