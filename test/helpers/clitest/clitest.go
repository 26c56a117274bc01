// Package clitest runs floeberg command lines, and nodes for them to call, in the tests below cmd/floeberg.
// It needs no built binary and no other server.
//
// A package that uses it must call Main from its TestMain. A typical test is:
//
//	n := clitest.StartNode(t)
//	n.Expect(t, clitest.ExitDone, "namespace create sales")
//	n.Expect(t, clitest.ExitFailed, "namespace create sales", "already exists")
//
// Command and StartNode run in the test's own process, and are the cheapest. Use Launch, StartNodeProcess,
// RestartableNode or AtTerminal only for signals, restarts, worker processes, the environment or a terminal.
// They start the test binary again, which then acts as the floeberg binary.
package clitest

import (
	"context"
	"os"
	"runtime/debug"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/rootcmd"
)

// AsBinaryEnv is the environment variable that makes the test binary act as the floeberg binary.
const AsBinaryEnv = "RUN_AS_PROGRAM"

// Build is the version that the commands and nodes report.
var Build = rootcmd.Build{Version: "test"}

// Main runs the tests of a package and exits. If AsBinaryEnv is set, it runs the process's command line instead.
func Main(m *testing.M) {
	if os.Getenv(AsBinaryEnv) != "" {
		os.Exit(rootcmd.Run(context.Background(), Build, os.Args[1:], os.Stdout, os.Stderr))
	}
	// The tests must not reach a cluster that their user has logged in to.
	if err := os.Setenv("XDG_CONFIG_HOME", os.DevNull); err != nil {
		panic(err)
	}
	// Each command builds a command tree and discards it, so the default GC percentage would collect garbage very often.
	debug.SetGCPercent(400)
	os.Exit(m.Run())
}
