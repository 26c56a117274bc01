//go:build engines || long_protocol

package conformance_test

import (
	"encoding/xml"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// TestRCK runs Iceberg's REST Compatibility Kit against a follower. With --verify-metadata, all of the kit's tests must
// pass. With the default settings, one test fails: it expects an error for a table whose metadata file is lost, but nodes
// serve that table from the replicated state.
func TestRCK(t *testing.T) {
	t.Parallel()
	for _, run := range []struct {
		name string
		args []string
		want kitOutcome
	}{
		{"verify metadata", []string{"--verify-metadata"}, kitOutcome{}},
		{"default settings", nil, kitOutcome{Failed: []string{"testLoadTableWithMissingMetadataFile"}}},
	} {
		t.Run(run.name, func(t *testing.T) {
			long.Subtests(t, "verify_metadata")
			k := openKit(t)
			c := cluster.Start(t, k.options(run.args...))
			k.run(t, c.Nodes[c.Follower(t)].URL, run.want)
		})
	}
}

// kitTests is the number of tests in the kit version that rck/pom.xml names. kitNotRun is the number of tests that are skipped for every
// catalog. One of the skipped tests is disabled. The kit has no option to enable the other nine: five about the empty namespace, two about
// names with slashes, and two about nested namespaces.
const (
	kitTests  = 157
	kitNotRun = 10
)

// kitTimeout bounds a run, which takes about half a minute.
const kitTimeout = 5 * time.Minute

// kit has the settings for one run.
type kit struct {
	jars string
	// temp is the directory for the kit's temporary directories. Some views have their location there.
	temp string
}

// kitFolders are the locations that the kit uses for some tables, whatever the warehouse is.
var kitFolders = []string{"/tmp/ns", "/tmp/newdb"}

// openKit waits until no other test process on this machine uses the kit. After the test, it removes the files from the kit's directories.
func openKit(t *testing.T) kit {
	t.Helper()
	k := kit{jars: tool(t, "maven.sh", "rck/pom.xml"), temp: t.TempDir()}
	// All versions of the kit share one lock file, because they write to the same directories.
	lock, err := os.OpenFile(filepath.Join(filepath.Dir(k.jars), "kit-running.lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = lock.Close() }) // releases the lock
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatalf("waiting for other runs of the kit: %v", err)
	}
	foreign := map[string]bool{}
	for _, path := range inKitFolders(t) {
		foreign[path] = true
	}
	t.Cleanup(func() {
		left := inKitFolders(t)
		slices.Reverse(left) // remove a directory's contents before the directory
		for _, path := range left {
			if foreign[path] {
				continue
			}
			if err := os.Remove(path); err != nil {
				t.Errorf("removing the kit's files: %v", err)
			}
		}
	})
	return k
}

// inKitFolders returns the kit's directories and everything in them.
func inKitFolders(t *testing.T) []string {
	t.Helper()
	var paths []string
	for _, folder := range kitFolders {
		err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
			if os.IsNotExist(err) {
				return nil
			}
			paths = append(paths, path)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

// options returns the settings of a cluster for the kit.
func (k kit) options(args ...string) cluster.Options {
	roots := []string{"file://" + k.temp}
	for _, folder := range kitFolders {
		roots = append(roots, "file://"+folder)
	}
	return cluster.Options{Args: append([]string{"--allow-locations", strings.Join(roots, ",")}, args...)}
}

// kitOutcome counts the results of a run.
type kitOutcome struct {
	Found, OK, NotRun int
	Failed            []string
}

// run runs the whole kit against an empty catalog. The result counts and the names of the failed tests must match want.
func (k kit) run(t *testing.T, url string, want kitOutcome) {
	t.Helper()
	reports := t.TempDir()
	java := exec.Command(tool(t, "java.sh"), javaFlags("-Xmx1g", "-XX:-UsePerfData", "-Djava.io.tmpdir="+k.temp,
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
		// The following system properties configure the kit and its catalog client.
		"-Drck.local=false",
		"-Drck.requires-namespace-create=true",
		"-Drck.supports-names-with-dot=true",
		"-Duri="+url, "-Dwarehouse=default", "-Dtoken="+cluster.Key,
		"-cp", filepath.Join(k.jars, "*"),
		"org.junit.platform.console.ConsoleLauncher", "execute",
		"--disable-banner", "--disable-ansi-colors", "--details=tree",
		"--include-engine=junit-jupiter", "--include-classname=.*",
		"--reports-dir="+reports,
		"--select-class=org.apache.iceberg.rest.RESTCompatibilityKitCatalogTests",
		"--select-class=org.apache.iceberg.rest.RESTCompatibilityKitViewCatalogTests",
	)...)
	var out output.Buffer
	java.Stdout, java.Stderr = &out, &out
	began := time.Now()
	if err := process.Start(java); err != nil {
		t.Fatalf("starting the kit: %v", err)
	}
	overdue := time.AfterFunc(kitTimeout, func() { _ = java.Process.Kill() })
	defer overdue.Stop()
	// The exit code is 1 if tests failed; the report has the details.
	if err := java.Wait(); err != nil && java.ProcessState.ExitCode() != 1 {
		t.Fatalf("the kit: %v after %s\n%s", err, time.Since(began).Round(time.Second), out.String())
	}
	got, reasons, err := readKitReport(filepath.Join(reports, "TEST-junit-jupiter.xml"))
	if err != nil {
		t.Fatalf("the kit's report: %v\n%s", err, out.String())
	}
	t.Logf("%d found, %d ok, %d failed, %d not run, in %s", got.Found, got.OK, len(got.Failed), got.NotRun, time.Since(began).Round(time.Second))
	want.Found, want.NotRun = kitTests, kitNotRun
	want.OK = want.Found - want.NotRun - len(want.Failed)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("results of the kit (-want +got):\n%s", diff)
		for _, name := range got.Failed {
			if !slices.Contains(want.Failed, name) {
				t.Logf("%s: %s", name, reasons[name])
			}
		}
	}
}

// readKitReport parses a JUnit report and returns the reason for each failure.
func readKitReport(file string) (kitOutcome, map[string]string, error) {
	raw, err := os.ReadFile(file)
	if err != nil {
		return kitOutcome{}, nil, err
	}
	var report struct {
		Cases []struct {
			Name    string    `xml:"name,attr"`
			Failure *string   `xml:"failure"`
			Error   *string   `xml:"error"`
			Skipped *struct{} `xml:"skipped"`
		} `xml:"testcase"`
	}
	if err := xml.Unmarshal(raw, &report); err != nil {
		return kitOutcome{}, nil, fmt.Errorf("%s: %w", file, err)
	}
	o, reasons := kitOutcome{Found: len(report.Cases)}, map[string]string{}
	for _, c := range report.Cases {
		name, _, _ := strings.Cut(c.Name, "(")
		switch {
		case c.Failure != nil:
			o.Failed, reasons[name] = append(o.Failed, name), *c.Failure
		case c.Error != nil:
			o.Failed, reasons[name] = append(o.Failed, name), *c.Error
		case c.Skipped != nil:
			o.NotRun++
		default:
			o.OK++
		}
	}
	slices.Sort(o.Failed)
	return o, reasons, nil
}
