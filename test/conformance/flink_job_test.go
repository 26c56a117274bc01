//go:build engines

package conformance_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// flink is a process that runs flink/Flink.java. It also records the events that the test has sent, to predict the tables' rows.
type flink struct {
	*coprocess
	cluster *cluster.Cluster
	// catalogs are the statements that each session begins with.
	catalogs []string

	random *rand.Rand
	// events lists all events that were sent. latest holds the last event for each id, except for deleted ids.
	events []string
	latest map[int]string
}

// flinkCatalog returns the statement that floeberg connect prints for Flink, as Flink's SQL client sends it.
func flinkCatalog(t *testing.T, url string) string {
	t.Helper()
	return strings.TrimSuffix(snippet(t, "Flink", url, cluster.Key), ";\n")
}

func startFlink(t *testing.T, c *cluster.Cluster, catalogs ...string) *flink {
	t.Helper()
	classes := t.TempDir()
	classPath := []string{classes, tool(t, "maven.sh", "flink/pom.xml") + "/*", printedJars(t, "Flink", "flink/iceberg.xml") + "/*"}
	if printed, err := javaCommand(t, classPath, "com.sun.tools.javac.Main", "-proc:none", "-d", classes, "flink/Flink.java").CombinedOutput(); err != nil {
		t.Fatalf("compiling flink/Flink.java: %v\n%s", err, printed)
	}
	// Flink's default configuration opens these packages too.
	var opens []string
	for _, name := range []string{"java.lang", "java.net", "java.io", "java.nio", "java.util", "java.util.concurrent", "java.util.concurrent.atomic"} {
		opens = append(opens, "--add-opens=java.base/"+name+"=ALL-UNNAMED")
	}
	cmd := javaCommand(t, classPath, append(opens, "Flink", t.TempDir())...)
	f := &flink{coprocess: startCoprocess(t, "Flink", cmd), cluster: c, catalogs: catalogs, random: rand.New(rand.NewPCG(1, 2)), latest: map[int]string{}}
	f.batch(t, "CREATE DATABASE floeberg.streams")
	return f
}

// batch runs statements, and returns the first column of the last statement's result.
func (f *flink) batch(t *testing.T, statements ...string) []string {
	t.Helper()
	return f.ask(t, slices.Concat([]string{"batch"}, f.catalogs, statements))
}

// start starts the job. If a checkpoint is given, the job resumes from it.
func (f *flink) start(t *testing.T, checkpoint string, inserts ...string) {
	t.Helper()
	f.ask(t, slices.Concat([]string{"start", checkpoint}, f.catalogs, inserts))
}

// upsertTable describes a table to which Flink applies the change events.
type upsertTable struct {
	name        string
	format      int
	partitioned bool
}

func (u upsertTable) create(properties string) string {
	key, partitioning := "id", ""
	if u.partitioned {
		key, partitioning = "id, part", "PARTITIONED BY (part)"
	}
	return fmt.Sprintf("CREATE TABLE floeberg.streams.%s (id BIGINT, part BIGINT, v BIGINT, PRIMARY KEY (%s) NOT ENFORCED) %s "+
		"WITH ('format-version' = '%d', 'write.upsert.enabled' = 'true', %s)", u.name, key, partitioning, u.format, properties)
}

func (u upsertTable) insert() string {
	return "INSERT INTO floeberg.streams." + u.name + " SELECT id, MOD(id, 2), v FROM changes"
}

// load emits one event for each id from 0 to ids-1.
func (f *flink) load(t *testing.T, ids int) {
	t.Helper()
	f.emit(t, ids, func(i int) (int, bool) { return i, false })
}

// change emits random events for ids below the given limit. One event in ten is a delete. One event in five goes to the same ten
// ids, so that these ids change repeatedly within a checkpoint. Flink then writes position deletes or deletion vectors beside its
// equality deletes.
func (f *flink) change(t *testing.T, events, ids int) {
	t.Helper()
	f.emit(t, events, func(i int) (int, bool) {
		if i%5 == 0 {
			return f.random.IntN(10), f.random.IntN(10) == 0
		}
		return f.random.IntN(ids), f.random.IntN(10) == 0
	})
}

// emit sends events to the job, and waits until it has read them.
func (f *flink) emit(t *testing.T, events int, draw func(i int) (id int, deleted bool)) {
	t.Helper()
	first := len(f.events)
	for i := range events {
		id, deleted := draw(i)
		event := fmt.Sprint(id, len(f.events))
		f.latest[id] = event
		if deleted {
			event = fmt.Sprint(id, -1)
			delete(f.latest, id)
		}
		f.events = append(f.events, event)
	}
	f.ask(t, append([]string{"emit"}, f.events[first:]...))
	await.True(t, "Flink to read its events", func() bool { return f.caughtUp(t) })
}

// caughtUp reports whether the job has read all events. It fails the test if the job has failed.
func (f *flink) caughtUp(t *testing.T) bool {
	t.Helper()
	return f.ask(t, []string{"caught up"})[0] == "true"
}

// checkpoint takes a checkpoint, waits until it is committed to the tables, and returns its path.
func (f *flink) checkpoint(t *testing.T, tables ...string) string {
	t.Helper()
	await.True(t, "Flink to read its events", func() bool { return f.caughtUp(t) })
	path := f.ask(t, []string{"checkpoint"})[0]
	_, number, _ := strings.Cut(path, "/chk-")
	id, err := strconv.Atoi(number)
	if err != nil {
		t.Fatalf("the checkpoint %s: %v", path, err)
	}
	for _, table := range tables {
		await.True(t, "Flink to commit to "+table, func() bool {
			return f.caughtUp(t) && loadStreamTable(t, f.cluster, table).highest("flink.max-committed-checkpoint-id") >= id
		})
	}
	return path
}
