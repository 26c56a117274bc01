//go:build long_streams

package conformance_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

const streamCredentialsLife = 20 * time.Second

// TestFlinkOutlastsItsCredentials checks that a job renews its vended credentials for appends, upserts and a streaming read.
func TestFlinkOutlastsItsCredentials(t *testing.T) {
	t.Parallel()
	c, store := startWithShortCredentials(t, 1, streamCredentialsLife)
	url := c.Nodes[0].URL
	f := startFlink(t, c, flinkCatalog(t, url))
	upserts := upsertTable{name: "upserts", format: 2}
	f.batch(t, upserts.create("'comment' = 'the latest row of each id'"),
		"CREATE TABLE floeberg.streams.appended (id BIGINT, v BIGINT)",
		"CREATE TABLE floeberg.streams.copied (id BIGINT, v BIGINT)")
	f.start(t, "", upserts.insert(), "INSERT INTO floeberg.streams.appended SELECT * FROM events",
		"INSERT INTO floeberg.streams.copied SELECT * FROM floeberg.streams.appended "+
			"/*+ OPTIONS('streaming' = 'true', 'monitor-interval' = '200ms', 'starting-strategy' = 'INCREMENTAL_FROM_EARLIEST_SNAPSHOT') */")

	outlastCredentials(t, store, func() {
		f.change(t, 100, 200)
		f.checkpoint(t, "appended", "upserts")
		await.True(t, "the streaming read", func() bool {
			f.checkpoint(t)
			return loadStreamTable(t, c, "copied").total("total-records") >= len(f.events)
		})
	})

	duckdb := startDuckDB(t, url)
	expectRows(t, "appended", duckdb.ask(t, selectRows("appended")), f.events)
	expectRows(t, "copied", duckdb.ask(t, selectRows("copied")), f.events)
	expectRows(t, "upserts", duckdb.ask(t, selectRows("upserts")), slices.Collect(maps.Values(f.latest)))
}

// TestKafkaConnectOutlastsItsCredentials checks that a sink renews its vended credentials.
func TestKafkaConnectOutlastsItsCredentials(t *testing.T) {
	t.Parallel()
	c, store := startWithShortCredentials(t, 1, streamCredentialsLife)
	url := c.Nodes[0].URL
	k := startKafka(t)
	k.addSink(t, "events", url, nil)

	outlastCredentials(t, store, func() {
		k.produce(t, 100)
		k.awaitEvents(t, c, "events")
	})

	expectRows(t, "events", startDuckDB(t, url).ask(t, selectRows("events")), k.events)
}

// outlastCredentials lets a stream's credentials expire twice: first while the stream is idle, and then while it commits.
// The function write must send events, and wait until they are committed.
func outlastCredentials(t *testing.T, store *storeproxy.Proxy, write func()) {
	t.Helper()
	write()
	wait(t.Context(), streamCredentialsLife)
	write()

	expiredWhileIdle := store.Expired()
	if expiredWhileIdle == 0 {
		t.Error("no credentials have expired while the stream was idle")
	}
	for end := time.Now().Add(streamCredentialsLife); time.Now().Before(end); {
		write()
	}
	write()
	if store.Expired() == expiredWhileIdle {
		t.Error("no credentials have expired while the stream was committing")
	}
}
