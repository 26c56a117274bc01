//go:build aged

package aged

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

var (
	keepDir   = flag.String("dir", "", "absolute path of a directory that keeps the catalogs; they are valid until their history expires after a week")
	sizes     = flag.String("tables", "0,2000,20000", "numbers of tables, ascending; 0 is a new catalog with only the user's team")
	historyMB = flag.Int("history-mb", 256, "size of the history; the number of dropped tables is in proportion")
	only      = flag.String("only", "", "regular expression that selects lines of requests.txt, and the parts idle, start and schedule")
)

// BenchmarkAged generates catalogs of several sizes with a long history, and measures the cluster on each one. It prints its results as
// Markdown.
func BenchmarkAged(b *testing.B) {
	selected, err := regexp.Compile(*only)
	check(b, err)
	root, smaller := cmp.Or(*keepDir, b.TempDir()), 0
	for size := range strings.SplitSeq(*sizes, ",") {
		tables, err := strconv.Atoi(size)
		check(b, err)
		dir := filepath.Join(root, size)
		if _, err := os.Stat(dir); err != nil {
			draft := dir + ".incomplete"
			check(b, os.RemoveAll(draft))
			if smaller > 0 { // Start from the smaller catalog, to reuse its history, which takes longest to generate.
				check(b, exec.Command("cp", "-a", filepath.Join(root, strconv.Itoa(smaller)), draft).Run())
			}
			if !b.Run("generate-"+size, func(b *testing.B) { generate(b, draft, smaller, tables) }) {
				return
			}
			check(b, os.Rename(draft, dir))
		}
		smaller = tables
		b.Run(size, func(b *testing.B) {
			s := open(b, dir)
			s.scheduleAll(tables)
			s.measureRequests(selected)
			for _, part := range []struct {
				name    string
				measure func()
			}{{"idle", s.measureIdle}, {"start", s.measureStart}, {"schedule", s.measureSchedule}} {
				if selected.MatchString(part.name) {
					fmt.Println()
					part.measure()
				}
			}
			s.stop()
		})
	}
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func ms(d time.Duration) float64 { return d.Seconds() * 1000 }
