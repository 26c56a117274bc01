package clustertest

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

// Run runs a test in virtual time. The package's TestMain must call VerifyTestMain.
func Run(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	defer func() {
		// Raft does not complete some requests when it stops, and synctest panics about the goroutines that wait for them. Ignore that panic:
		// VerifyTestMain distinguishes these goroutines from leaks.
		if p := recover(); p != nil && !strings.Contains(fmt.Sprint(p), "main bubble goroutine has exited") {
			panic(p)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		// Virtual time stops when the test ends, but some goroutines of stopped nodes end only after a timeout.
		t.Cleanup(func() { time.Sleep(time.Minute) })
		test(t)
	})
}

// VerifyTestMain runs a package's tests, and fails if goroutines of stopped nodes remain. It ignores the goroutines that
// libraries leave running at shutdown.
func VerifyTestMain(m *testing.M) {
	goleak.VerifyTestMain(m,
		// memberlist does not wait for its current probes, which end after a timeout.
		goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"),
		goleak.IgnoreTopFunction("github.com/hashicorp/memberlist.(*Memberlist).handleIndirectPing.func2"),
		// Raft does not complete some requests when it stops.
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*deferError).Error"),
		// test/helpers/process starts processes from a goroutine that never ends.
		goleak.IgnoreTopFunction("github.com/floeberg/floeberg/test/helpers/process.init.func1.1"),
	)
}
