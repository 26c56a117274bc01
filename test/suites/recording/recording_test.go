package recording

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
)

var (
	update = flag.Bool("update", false, "replace the recorded digests, after an intended change of behaviour")
	texts  = flag.String("texts", "", "a folder for the whole recordings, which diff can compare between two commits")
)

// steps is the length of a sequence. Each line of a recorded file has the digest of stepsPerLine.
const steps, stepsPerLine = 1500, 25

// The sequences must reach all of these.
var reached = []string{
	"namespace.create", "namespace.properties", "namespace.drop", "namespace.undrop", "namespace.undo",
	"table.create", "table.commit", "table.rename", "table.label", "table.drop", "table.undrop", "table.undo", "table.register", "table.unregister", "table.rebuild",
	"view.create", "view.replace", "view.rename", "view.drop", "view.undrop", "view.undo",
	"compacted", "merged", "expired 1", "unused files wait", "orphan file", "deleted 1 file", "maintenance is paused", "--adopt",
	"floeberg.released.", "shares the folder", `"kind":"purge"`, "rebased an append", "rebased around maintenance",
}

func TestRecording(t *testing.T) {
	var all strings.Builder
	for seed := range uint64(3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			var recorded []string
			synctest.Test(t, func(t *testing.T) { recorded = newSequence(t, seed).run(steps) })
			all.WriteString(strings.Join(recorded, ""))
			name := fmt.Sprint("seed-", seed, ".txt")
			if *texts != "" {
				noError(os.WriteFile(filepath.Join(*texts, name), []byte(strings.Join(recorded, "")), 0o600))
			}
			compare(t, filepath.Join("testdata", name), recorded)
		})
	}
	for _, text := range reached {
		if !strings.Contains(all.String(), text) {
			t.Errorf("no sequence has %q", text)
		}
	}
}

func compare(t *testing.T, file string, recorded []string) {
	var got []string
	for i := 0; i < len(recorded); i += stepsPerLine {
		sum := sha256.Sum256([]byte(strings.Join(recorded[i:i+stepsPerLine], "")))
		got = append(got, fmt.Sprintf("%d %x\n", i, sum[:8]))
	}
	if *update {
		noError(os.WriteFile(file, []byte(strings.Join(got, "")), 0o600))
	}
	want := string(succeeded(os.ReadFile(file)))
	for i, line := range got {
		if !strings.Contains("\n"+want, "\n"+line) {
			t.Fatalf("the steps from %d on differ from %s: compare -texts of both commits, and run -update if the change is intended", i*stepsPerLine, file)
		}
	}
}

func noError(err error) {
	if err != nil {
		panic(err)
	}
}

func succeeded[T any](v T, err error) T {
	noError(err)
	return v
}
