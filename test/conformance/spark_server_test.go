//go:build engines

package conformance_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// sparkServer is the JVM that all Spark jobs share, because each JVM needs 20 s of CPU time to start and warm up. The first job
// starts it, and TestMain ends it.
//
// Each job has its own session, and so its own catalogs with their tokens and S3 clients. Only Iceberg's
// remote signer keeps its tokens and signatures for the whole JVM, so TestSigning must be the only test of CI that signs.
var sparkServer struct {
	once    sync.Once
	address map[string]string
	err     error

	folder  string
	cmd     *exec.Cmd
	input   io.Closer
	printed output.Buffer
}

// sparkExtensions is the value of spark.sql.extensions. This setting applies to the whole JVM, and can't be set per session.
const sparkExtensions = "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions"

func TestMain(m *testing.M) {
	code := m.Run()
	if err := stopSparkServer(); err != nil {
		fmt.Fprintf(os.Stderr, "ending Spark: %v\n%s", err, sparkServer.printed.String())
		code = 1
	}
	os.Exit(code)
}

// sparkTools has the paths that are needed to run Spark.
type sparkTools struct {
	// python is an interpreter that has PySpark and PyIceberg. jars is a directory that contains Iceberg's runtime.
	python, jars, java string
}

func newSparkTools(t *testing.T) sparkTools {
	t.Helper()
	return sparkTools{
		python: tool(t, "python.sh", "spark/requirements.txt", "pyiceberg/requirements.txt"),
		jars:   tool(t, "maven.sh", "spark/pom.xml"),
		java:   oldJava(t),
	}
}

// session starts the shared Spark JVM if necessary. It returns the arguments that spark/session.py needs to open a
// session with the settings in conf.
func (s sparkTools) session(t *testing.T, conf map[string]string) map[string]any {
	t.Helper()
	sparkServer.once.Do(func() { sparkServer.err = s.startServer() })
	if sparkServer.err != nil {
		t.Fatalf("starting Spark: %v\n%s", sparkServer.err, sparkServer.printed.String())
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("Spark printed:\n%s", sparkServer.printed.String())
		}
	})
	conf = maps.Clone(conf)
	maps.DeleteFunc(conf, func(key, value string) bool { return s.setInServer(t, key, value) })
	return map[string]any{"server": sparkServer.address, "conf": conf}
}

// setInServer reports whether a setting applies to the whole JVM rather than to a session. It fails the test if the
// shared JVM uses a different value.
func (s sparkTools) setInServer(t *testing.T, key, value string) bool {
	t.Helper()
	switch key {
	case "spark.sql.extensions":
		if value != sparkExtensions {
			t.Fatalf("floeberg connect names the extensions %q, want %q", value, sparkExtensions)
		}
	case "spark.jars.packages":
		for name := range strings.SplitSeq(value, ",") {
			parts := strings.Split(name, ":")
			if len(parts) != 3 {
				t.Fatalf("floeberg connect names the package %q", name)
			}
			if _, err := os.Stat(filepath.Join(s.jars, parts[1]+"-"+parts[2]+".jar")); err != nil {
				t.Fatalf("floeberg connect names another package than spark/pom.xml: %v", err)
			}
		}
	default:
		return false
	}
	return true
}

// serverConf returns the configuration of a small local Spark.
func (s sparkTools) serverConf(folder string) map[string]string {
	return map[string]string{
		"spark.sql.extensions":        sparkExtensions,
		"spark.driver.extraClassPath": filepath.Join(s.jars, "*"),
		// The JVM starts with its maximum heap, because a full garbage collection could delay the renewal of a token. It also gets
		// four threads for renewals. By default all sessions share one thread, and a session whose renewal is refused would block
		// that thread with retries for 3 s.
		// Hadoop runs chmod for each local file. With VFORK, Java starts chmod without a helper process.
		"spark.driver.extraJavaOptions": strings.Join(javaFlags("-Xms2g", "-XX:MetaspaceSize=1g", "-Diceberg.rest.auth.refresh.num-threads=4",
			"-Djdk.lang.Process.launchMechanism=VFORK"), " "),
		"spark.driver.memory":          "2g",
		"spark.driver.host":            "127.0.0.1",
		"spark.driver.bindAddress":     "127.0.0.1",
		"spark.sql.warehouse.dir":      filepath.Join(folder, "warehouse"),
		"spark.local.dir":              filepath.Join(folder, "local"),
		"spark.sql.session.timeZone":   "UTC",
		"spark.ui.enabled":             "false",
		"spark.ui.showConsoleProgress": "false",

		// Provide enough threads for the eight writers of TestAppendsAtOnce to run concurrently, even while other jobs are running.
		"spark.master":                 "local[16]",
		"spark.default.parallelism":    "2",
		"spark.sql.shuffle.partitions": "2",

		// Turn the following features off, because they only cost time on tiny tables. Adaptive execution stays on, to keep runs reproducible.
		// Without adaptive execution, the random names of the old files would determine how a rewrite distributes rows among the new files.
		"spark.sql.codegen.wholeStage":         "false",
		"spark.sql.codegen.factoryMode":        "NO_CODEGEN",
		"spark.sql.artifact.isolation.enabled": "false",
		"spark.sql.ui.explainMode":             "simple",
		"spark.broadcast.compress":             "false",
	}
}

// serverCommand returns the command for spark/server.py with a configuration file, on the Java that Spark needs.
func (s sparkTools) serverCommand(file string) *exec.Cmd {
	cmd := exec.Command(s.python, "spark/server.py", file)
	cmd.Env = append(os.Environ(), javaHome(s.java))
	return cmd
}

// startServer runs spark/server.py and waits for its address.
func (s sparkTools) startServer() (err error) {
	server := &sparkServer
	if server.folder, err = os.MkdirTemp("", "floeberg-spark-"); err != nil {
		return err
	}
	raw, err := json.Marshal(s.serverConf(server.folder))
	if err != nil {
		return err
	}
	file := filepath.Join(server.folder, "config.json")
	if err := os.WriteFile(file, raw, 0o600); err != nil {
		return err
	}
	cmd := s.serverCommand(file)
	cmd.Stderr = &server.printed
	if server.input, err = cmd.StdinPipe(); err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := process.Start(cmd); err != nil {
		return err
	}
	server.cmd = cmd
	if err := json.NewDecoder(out).Decode(&server.address); err != nil {
		return fmt.Errorf("reading the address: %w", err)
	}
	// Keep draining the pipe, so that the JVM does not block if it prints more.
	go func() { _, _ = io.Copy(&server.printed, out) }()
	return nil
}

func stopSparkServer() error {
	var err error
	if sparkServer.cmd != nil {
		err = errors.Join(sparkServer.input.Close(), sparkServer.cmd.Wait())
	}
	return errors.Join(err, os.RemoveAll(sparkServer.folder))
}
