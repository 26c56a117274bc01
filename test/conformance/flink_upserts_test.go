//go:build long_streams

package conformance_test

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

const (
	checkpointsPerMinute = 30
	// backlog is a number of checkpoints. At least once a minute, a table must have no more files and snapshots than this many checkpoints
	// produce.
	backlog = 20
	// killPause is the pause before a leader is killed, and again before the killed node is restarted. The pauses give another node time to take
	// over the leader's tasks between two kills.
	killPause = 25 * time.Second
)

// TestFlinkUpserts lets Flink mirror changes into four tables through HAProxy, while scheduled maintenance runs and leaders are killed.
// Halfway, the catalog is restored from a backup, and the job resumes from its checkpoint. The job must never fail. The numbers of files and
// snapshots must stop growing. Spark and DuckDB must read the rows that follow from the events sent. Set FLINK_MINUTES=30 for a longer run.
func TestFlinkUpserts(t *testing.T) {
	checkpoints := checkpointsPerMinute * numberOf(t, "FLINK_MINUTES", 3)
	options := onMinIO(t, 3, "--backup-store", "file://"+t.TempDir())
	c := cluster.Start(t, options)
	url := balance(t, c).URL
	f := startFlink(t, c, flinkCatalog(t, url))

	// The initial load writes files of the target size. A few changes are not enough to make compaction rewrite them.
	const properties, ids = "'history.expire.max-snapshot-age-ms' = '10000', 'write.target-file-size-bytes' = '65536'", 100_000
	tables := []upsertTable{{"v2", 2, false}, {"v2_partitioned", 2, true}, {"v3", 3, false}, {"v3_partitioned", 3, true}}
	var names, creates, inserts []string
	for _, table := range tables {
		names, creates, inserts = append(names, table.name), append(creates, table.create(properties)), append(inserts, table.insert())
	}
	f.batch(t, creates...)
	mustCommand(t, c, "maintenance", "update", "--interval", "5s", "--delete-delay", "20s")
	mustCommand(t, c, "warehouse", "update", "default", "--maintenance", "all")
	f.start(t, "", inserts...)
	f.load(t, ids)
	checkpoint := f.checkpoint(t, names...)

	series := map[string]*levels{}
	for _, name := range names {
		series[name] = &levels{}
	}
	stream := func() {
		pace := time.NewTicker(time.Minute / checkpointsPerMinute)
		defer pace.Stop()
		for range checkpoints / 2 {
			<-pace.C
			f.change(t, 100, ids)
			checkpoint = f.checkpoint(t, names...)
			for _, name := range names {
				series[name].add(loadStreamTable(t, c, name))
			}
		}
	}
	whileLeadersDie(t, c, killPause, stream)

	// No checkpoint has these events, so the restored job must read them again.
	f.change(t, 100, ids)
	f.ask(t, []string{"cancel"})
	c = restoreCatalog(t, c, options)
	url = balance(t, c).URL
	f.cluster, f.catalogs = c, []string{flinkCatalog(t, url)}
	f.start(t, checkpoint, inserts...)
	whileLeadersDie(t, c, killPause, stream)
	f.ask(t, []string{"cancel"})

	// Pause maintenance, because it could otherwise expire a snapshot while a slow reader still reads that snapshot.
	t.Log(mustCommand(t, c, "maintenance", "status"))
	mustCommand(t, c, "maintenance", "pause")
	spark, duckdb, latest := startSpark(t, url), startDuckDB(t, url), slices.Collect(maps.Values(f.latest))
	for _, table := range tables {
		expectRows(t, table.name+" in Spark", spark.ask(t, selectRows(table.name)), latest)
		expectRows(t, table.name+" in DuckDB", duckdb.ask(t, selectRows(table.name)), latest)
		series[table.name].check(t, table)
	}
}

// restoreCatalog backs up a cluster, stops it, and returns a new cluster that is restored from the backup. The writers must have stopped
// first. A restored catalog lacks any commit made after the backup, and Flink would not write the rows of such a commit again.
func restoreCatalog(t *testing.T, old *cluster.Cluster, options cluster.Options) *cluster.Cluster {
	t.Helper()
	mustCommand(t, old, "maintenance", "pause")
	var backup struct {
		ClusterID string `json:"cluster_id"`
	}
	if err := json.Unmarshal([]byte(mustCommand(t, old, "backup", "create", "--output", "json")), &backup); err != nil {
		t.Fatal(err)
	}
	for _, n := range old.Nodes {
		if err := n.Kill9(); err != nil {
			t.Fatal(err)
		}
	}
	c := cluster.Start(t, options)
	mustCommand(t, c, "backup", "restore", "--yes", "--cluster-id", backup.ClusterID)
	mustCommand(t, c, "cluster", "activate", "--yes")
	mustCommand(t, c, "maintenance", "resume") // The backup has the pause, which the activation keeps.
	return c
}

// levels records the file and snapshot counts of a table after each checkpoint.
type levels struct{ dataFiles, deleteFiles, snapshots []int }

func (l *levels) add(s streamTable) {
	l.dataFiles = append(l.dataFiles, s.total("total-data-files"))
	l.deleteFiles = append(l.deleteFiles, s.total("total-delete-files"))
	l.snapshots = append(l.snapshots, len(s.Snapshots))
}

// check requires that the counts of data files, delete files and snapshots each fall to a limit at least once a minute. The limits
// don't depend on the test's length, and a table without maintenance exceeds them in the second minute.
func (l *levels) check(t *testing.T, table upsertTable) {
	t.Helper()
	// At each checkpoint, each of two tasks writes a data file and up to two delete files into each partition.
	writers := 2
	if table.partitioned {
		writers *= 2
	}
	for _, count := range []struct {
		name   string
		series []int
		limit  int
	}{{"data files", l.dataFiles, backlog * writers}, {"delete files", l.deleteFiles, backlog * writers}, {"snapshots", l.snapshots, backlog}} {
		var lowest, highest []int
		for minute := range slices.Chunk(count.series, checkpointsPerMinute) {
			lowest, highest = append(lowest, slices.Min(minute)), append(highest, slices.Max(minute))
		}
		t.Logf("%s: %s in each minute: lowest %v, highest %v", table.name, count.name, lowest, highest)
		if slices.Max(lowest) > count.limit {
			t.Errorf("%s: the %s stayed above %d for a minute: %v", table.name, count.name, count.limit, count.series)
		}
	}
}
