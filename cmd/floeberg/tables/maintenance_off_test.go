package tables_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

const turnOn = "floeberg table update --warehouse default --property floeberg.maintenance=all a.t"

func TestClutteredTableNamesTheCommandForMaintenance(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.RunAll(t, "namespace create a")
	n.CreateTable(t, "a", "t")
	wantAdvice := func(when string, want bool) {
		t.Helper()
		shown, _ := n.RunLine(t, clitest.ExitDone, "table show a.t")
		page := n.ConsolePage(t, "/ui/catalog/table?in=a&in=t", nil)
		if strings.Contains(shown, turnOn) != want || strings.Contains(page, turnOn) != want {
			t.Errorf("%s: the CLI and the page have the command: %t, %t", when, strings.Contains(shown, turnOn), strings.Contains(page, turnOn))
		}
	}
	n.CommitSnapshot(t, "t", 1, `"operation":"append","total-data-files":"49","total-files-size":"49000"`)
	wantAdvice("few files", false)
	n.CommitSnapshot(t, "t", 2, `"operation":"append","total-data-files":"50","total-files-size":"50000"`)
	wantAdvice("small files", true)
	n.CommitSnapshot(t, "t", 3, `"operation":"delete","total-data-files":"9","total-files-size":"9000","total-delete-files":"50"`)
	wantAdvice("delete files", true)

	n.RunAll(t, "namespace update a --property floeberg.maintenance=off")
	wantAdvice("off by the namespace", false)
	n.RunAll(t, "namespace update a --property floeberg.maintenance-")
	registerAgain(t, n)
	wantAdvice("not adopted", false)
	n.RunAll(t, "table maintain a.t --adopt")
	wantAdvice("adopted", true)
	n.RunAll(t, strings.TrimPrefix(turnOn, "floeberg "))
	wantAdvice("turned on", false)
}

func TestStreamsAreToldToTurnMaintenanceOn(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	const command = "warehouse update default --maintenance all"
	for _, isOff := range []bool{true, false} {
		for engine, streams := range map[string]bool{"flink": true, "kafka-connect": true, "spark": false} {
			if _, notes := n.RunLine(t, clitest.ExitDone, "connect "+engine); strings.Contains(notes, command) != (isOff && streams) {
				t.Errorf("maintenance is off: %t; the notes for %s:\n%s", isOff, engine, notes)
			}
		}
		n.RunAll(t, command)
	}
}

func TestRowRetentionSaysThatRowsStayWithoutExpiry(t *testing.T) {
	t.Parallel()
	n, _ := serveWithEvents(t)
	const stay = "the removed rows stay in older snapshots"
	n.Expect(t, clitest.ExitDone, setRetention+" --yes", stay, turnOn)
	n.RunAll(t, "warehouse update default --maintenance compact")
	n.Expect(t, clitest.ExitDone, "table show a.t", stay, turnOn)
	n.RunAll(t, "warehouse update default --maintenance expire")
	if shown, _ := n.RunLine(t, clitest.ExitDone, "table show a.t"); strings.Contains(shown, stay) {
		t.Error(shown)
	}
}

func TestDeadlineNeedsNoOtherSetting(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.CreateAgedTable(t)
	n.RunAll(t, "namespace update a --property floeberg.erase-within=30d")
	shown, _ := n.RunLine(t, clitest.ExitDone, "table show a.t")
	if !strings.Contains(clitest.Squeezed(shown), "floeberg.maintenance compact,expire,orphans warehouse") || strings.Contains(shown, "blocked") {
		t.Error(shown)
	}
}
