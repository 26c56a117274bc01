//go:build long_dbt

package conformance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// cloneLargeAndBusyTables clones a table with 100,000 files through HAProxy, first while it is idle, and then during ten commits a second.
func cloneLargeAndBusyTables(t *testing.T) {
	const manifests, filesInEach = 1000, 100
	s := newCloneSite(t)
	if res, err := s.cluster.Client().CreateTable(t.Context(), "raw", "events"); err != nil || res.Status != http.StatusOK {
		t.Fatal(res, err)
	}
	source := &growingTable{site: s, location: s.loadEvents(t, "default").Location}
	if err := source.commit(t.Context(), manifests, filesInEach); err != nil {
		t.Fatal(err)
	}
	// Each later snapshot has the next id, and one more file.
	clone := func(flags string) {
		t.Helper()
		oldest, began := source.snapshot.Load(), time.Now()
		s.developer(t, "clone raw --to dev"+flags)
		t.Logf("the clone took %v, during %d commits", time.Since(began), source.snapshot.Load()-oldest)
		cloned := s.loadEvents(t, "dev")
		if len(cloned.Snapshots) != 1 || cloned.Snapshots[0].ID < oldest {
			t.Fatalf("the clone has the snapshots %v, want one from %d on", cloned.Snapshots, oldest)
		}
		var want []string
		for i := range manifests*filesInEach + int(cloned.Snapshots[0].ID) - 1 {
			want = append(want, source.file(i))
		}
		expectRows(t, "the clone's files", s.bucket.dataFiles(t, cloned.Snapshots[0].List), want)
	}
	clone("")

	ctx, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		for ticks := time.Tick(time.Second / 10); ctx.Err() == nil; <-ticks {
			if err := source.commit(t.Context(), 1, 1); err != nil {
				t.Error(err)
				return
			}
		}
	})
	await.True(t, "the first commits", func() bool { return source.snapshot.Load() > 10 || t.Failed() })
	clone(" --replace")
	clone(" --replace")
}

type eventsMetadata struct {
	Location  string
	Snapshots []struct {
		ID   int64  `json:"snapshot-id"`
		List string `json:"manifest-list"`
	}
}

func (s *cloneSite) loadEvents(t *testing.T, warehouse string) eventsMetadata {
	t.Helper()
	var loaded struct{ Metadata eventsMetadata }
	res, err := s.cluster.Client().Do(t.Context(), client.Get("/v1/"+warehouse+"/namespaces/raw/tables/events"))
	if err != nil || res.Status != http.StatusOK || json.Unmarshal(res.Body, &loaded) != nil {
		t.Fatal(res, err)
	}
	return loaded.Metadata
}

// growingTable is production's table raw.events. It has real manifests, but its data files are not written.
type growingTable struct {
	site      *cloneSite
	location  string
	manifests []manifesttest.File
	files     int
	snapshot  atomic.Int64
}

func (g *growingTable) file(i int) string { return fmt.Sprintf("%s/data/%d.parquet", g.location, i) }

// commit adds a snapshot with more manifests.
func (g *growingTable) commit(ctx context.Context, manifests, filesInEach int) error {
	id := g.snapshot.Load() + 1
	for range manifests {
		entries := make([]manifesttest.Entry, filesInEach)
		for i := range entries {
			entries[i].Path = g.file(g.files + i)
		}
		g.files += filesInEach
		path, body := fmt.Sprintf("%s/metadata/m%d.avro", g.location, len(g.manifests)), manifesttest.Manifest(id, entries)
		if err := g.site.bucket.put(ctx, path, body); err != nil {
			return err
		}
		g.manifests = append(g.manifests, manifesttest.File{Path: path, Length: int64(len(body)), Existing: int64(filesInEach - 1)})
	}
	list := fmt.Sprintf("%s/metadata/snap-%d.avro", g.location, id)
	if err := g.site.bucket.put(ctx, list, manifesttest.List(id, g.manifests)); err != nil {
		return err
	}
	snapshot := client.Object{
		"snapshot-id": id, "sequence-number": id, "timestamp-ms": time.Now().UnixMilli(), "manifest-list": list, "summary": client.Object{"operation": "append"},
	}
	if id > 1 {
		snapshot["parent-snapshot-id"] = id - 1
	}
	res, err := g.site.cluster.Client().Commit(ctx, "raw", "events", nil, []client.Object{
		{"action": "add-snapshot", "snapshot": snapshot}, {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": id},
	})
	if err == nil && res.Status != http.StatusOK {
		err = fmt.Errorf("committing snapshot %d: %s", id, res)
	}
	g.snapshot.Store(id)
	return err
}

func (b cloneBucket) put(ctx context.Context, location string, body []byte) error {
	_, err := b.PutObject(ctx, "lake", strings.TrimPrefix(location, "s3://lake/"), bytes.NewReader(body), int64(len(body)), minio.PutObjectOptions{})
	return err
}

// getInDev reads a file that must be in the warehouse "dev".
func (b cloneBucket) getInDev(t *testing.T, location string) io.Reader {
	t.Helper()
	object, err := b.GetObject(t.Context(), "lake", "dev/"+strings.TrimPrefix(location, "s3://lake/dev/"), minio.GetObjectOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer object.Close()
	body, err := io.ReadAll(object)
	if err != nil {
		t.Fatal(location, err)
	}
	return bytes.NewReader(body)
}

// dataFiles returns the files that a clone's manifest list reaches.
func (b cloneBucket) dataFiles(t *testing.T, list string) (files []string) {
	t.Helper()
	manifests, err := manifest.ReadListed(b.getInDev(t, list))
	if err != nil {
		t.Fatal(err)
	}
	for _, listed := range manifests {
		for entry, err := range manifest.ReadEntries(b.getInDev(t, listed.Path)) {
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, entry.Path)
		}
	}
	return files
}
