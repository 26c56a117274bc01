//go:build long_clients

package conformance_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestCreateTableAsOutlastsItsCredentials lets Spark stage tables. Spark commits each table only after the first credentials for that table
// have expired.
func TestCreateTableAsOutlastsItsCredentials(t *testing.T) {
	t.Parallel()
	const life = 30 * time.Second
	spark := newSparkTools(t)
	c, store := startWithShortCredentials(t, 1, life)
	conf := properties(t, snippet(t, "Spark", c.Nodes[0].URL, cluster.Key))
	runJob(t, spark.python, "spark/long_create.py", map[string]any{"session": spark.session(t, conf), "millis": (life + 5*time.Second).Milliseconds()})
	if store.Expired() == 0 {
		t.Error("no credentials have expired")
	}
}
