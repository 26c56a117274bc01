package deletion_test

import (
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
)

// Package maintenance tests the other holds with real deletions.
func TestNoDeletionBelowTheOldestWrittenVersion(t *testing.T) {
	t.Parallel()
	for version := uint32(1); version <= command.OldestWritten; version++ {
		v, err := fsmtest.NewLogAt(t, version).State()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(v.Close)
		for _, maintenance := range []bool{false, true} {
			hold, err := deletion.Check(v, deletion.Request{Warehouse: "w", Maintenance: maintenance})
			switch {
			case err != nil:
				t.Fatal(err)
			case version == command.OldestWritten:
				if hold != nil {
					t.Errorf("version %d, maintenance %t: got the hold %v", version, maintenance, hold)
				}
			case hold == nil || hold.Code != deletion.Upgrading:
				t.Errorf("version %d, maintenance %t: got the hold %v, want %s", version, maintenance, hold, deletion.Upgrading)
			}
		}
	}
}
