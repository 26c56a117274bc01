//go:build engines || long_maintenance

package conformance_test

import (
	"cmp"
	"os"
	"regexp"
	"strconv"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// TestPlanning tests server-side scan planning, with a different node for each request. It has two parts. First Spark runs random statements
// on random tables, and must get the same rows as with its own planner. Then each plan must list the same files as the client-side planners of
// Iceberg's Java library and PyIceberg.
//
// PLANNING_STATEMENTS=2000 runs that many statements, and skips the second part. PLANNING_SEED selects the seed of the first table.
func TestPlanning(t *testing.T) {
	long.Only(t)
	t.Parallel()
	spark := newSparkTools(t)
	c := cluster.Start(t, cluster.Options{})
	rotation := c.Rotate(t)
	// The tables are tiny, so more tasks only cost time.
	session := spark.session(t, map[string]string{
		"spark.sql.shuffle.partitions": "1", "spark.sql.leafNodeDefaultParallelism": "1", "spark.sql.adaptive.enabled": "false",
	})
	runJob(t, spark.python, "planning/job.py", map[string]any{
		"session": session, "uri": rotation.URL, "token": cluster.Key, "seed": numberOf(t, "PLANNING_SEED", 1),
		"statements": numberOf(t, "PLANNING_STATEMENTS", long.Size(15, 60)), "only_statements": os.Getenv("PLANNING_STATEMENTS") != "",
	})
	c.AllServed(t, rotation)
}

// numberOf returns the number in an environment variable, or a default.
func numberOf(t *testing.T, variable string, otherwise int) int {
	t.Helper()
	n, err := strconv.Atoi(cmp.Or(os.Getenv(variable), strconv.Itoa(otherwise)))
	if err != nil {
		t.Fatalf("%s: %v", variable, err)
	}
	return n
}

var highWater = regexp.MustCompile(`VmHWM:\s*(\d+) kB`)
