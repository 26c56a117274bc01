//go:build engines

package conformance_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// tool runs an installation script from test/tools, and returns the path that the script prints.
func tool(t testing.TB, script string, args ...string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("starts processes")
	}
	cmd := exec.Command("bash", append([]string{"../tools/" + script}, args...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("test/tools/%s: %v", script, err)
	}
	return strings.TrimSpace(string(out))
}

// oldJava returns the path of Java 17, for Spark and Hive. Their own Hadoop calls Subject.getSubject, which fails on Java 25.
func oldJava(t testing.TB) string {
	t.Helper()
	return tool(t, "java.sh", "17")
}

// javaHome returns the environment variable that makes Spark use this java.
func javaHome(java string) string {
	return "JAVA_HOME=" + filepath.Dir(filepath.Dir(java))
}

// javaFlags returns JVM flags, followed by the given arguments. The flags suit a JVM that runs for a few minutes at most and shares two
// processors with other processes.
func javaFlags(more ...string) []string {
	return append([]string{
		// The optimizing JIT compiler costs more time than it saves. With that compiler off, the default code cache is too
		// small for Spark.
		"-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=256m",
		"-XX:+UseSerialGC",
		// Skip bytecode verification: the classes come from released jars.
		"-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
	}, more...)
}

// together runs subtests at the same time. With t.Parallel, each would queue behind all other tests.
func together(t *testing.T, subtests map[string]func(*testing.T)) {
	t.Helper()
	var wg sync.WaitGroup
	for name, subtest := range subtests {
		wg.Go(func() { t.Run(name, subtest) })
	}
	wg.Wait()
}
