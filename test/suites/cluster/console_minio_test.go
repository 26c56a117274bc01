//go:build engines

package cluster_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// consoleSite is a node on MinIO, with an admin who is signed in to its console.
type consoleSite struct {
	*consoleUser
	cluster *cluster.Cluster
	store   *minioserver.Server
	s3      *minio.Client
}

// TestConsoleOnMinIO creates a warehouse, purges tables and makes backups with the console's forms, and checks the results in the store.
func TestConsoleOnMinIO(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	store := minioserver.Start(t, "lake", "team", "backups")
	c := start(t, cluster.Options{
		Nodes: 1, Warehouse: "s3://lake/wh", Args: []string{"--backup-store", "s3://backups/catalog", "--secret-key", "file://" + secretKey(t)},
		S3: &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
	})
	s := &consoleSite{newConsoleUser(t, c.Nodes[0].URL), c, store, (&lake{t: t, store: store}).s3(store.AccessKey, store.SecretKey, "")}
	s.open("/ui/")
	s.press("Sign in", url.Values{"key": {cluster.Key}})
	older := s.backUp("")
	s.createWarehouse()
	s.purgeTables()
	newer := s.backUp(older)
	s.damageBackup(newer, older)
}

func (s *consoleSite) createWarehouse() {
	s.open("/ui/warehouses/new")
	s.press("Create warehouse", url.Values{
		"name": {"team"}, "root": {"s3://team/wh"}, "endpoint": {s.store.Endpoint}, "region": {s.store.Region},
		"access_key_id": {s.store.AccessKey}, "secret_access_key": {s.store.SecretKey}, "purge_delay": {"0s"},
	})
	s.open("/ui/catalog/new?warehouse=team")
	s.press("Create namespace", url.Values{"name": {"shop"}})
}

// filesOfATable counts two metadata files, a manifest list, a manifest and a data file.
const filesOfATable = 5

// createTable creates a table with one snapshot, and returns the prefix of its files.
func (s *consoleSite) createTable(name string) (prefix string) {
	const bucket, tables = "s3://team/", "/v1/team/namespaces/shop/tables"
	post := func(path string, body client.Object) *client.Table {
		return must.TableOf(s.t, must.Do(s.t, s.cluster.Client(), http.StatusOK, client.Request{Method: http.MethodPost, Path: path, Body: body}))
	}
	table := post(tables, client.Object{"name": name, "schema": client.Schema()})
	prefix = strings.TrimPrefix(table.Metadata.Location, bucket) + "/"
	write := func(file string, data []byte) string {
		s.put("team", prefix+file, data)
		return bucket + prefix + file
	}
	manifest := manifesttest.Manifest(1, []manifesttest.Entry{{Path: write("data/rows.parquet", []byte("rows"))}})
	write("metadata/snap-1.avro", manifesttest.List(1, []manifesttest.File{{Path: write("metadata/m0.avro", manifest), Length: int64(len(manifest))}}))
	requirements, updates := table.Append("main", 1)
	post(tables+"/"+name, client.Object{"requirements": requirements, "updates": updates})
	return prefix
}

func (s *consoleSite) purgeTables() {
	prefixes := map[string]string{}
	for _, name := range []string{"purged", "reclaimed", "restored"} {
		prefixes[name] = s.createTable(name)
		inputs := url.Values{"confirm": {name}}
		if name == "purged" {
			inputs.Set("purge", "yes")
		}
		s.open("/ui/catalog/table/drop?warehouse=team&in=shop&in=" + name)
		s.press("Drop table", inputs)
	}
	wantFiles := func(name string, want int) {
		await.Success(s.t, "the files of "+name, func() error {
			if keys := s.keys("team", prefixes[name]); len(keys) != want {
				return fmt.Errorf("the store has %v, want %d files", keys, want)
			}
			return nil
		})
	}
	wantFiles("purged", 0)
	wantFiles("reclaimed", filesOfATable)

	const reclaim = "/ui/catalog/usage/reclaim?warehouse=team"
	s.awaitText(reclaim, `shop\.reclaimed at least`)
	s.open("/ui/catalog/usage?warehouse=team")
	s.press("Measure now", nil)
	s.awaitText(reclaim, `shop\.reclaimed [\d.]+ k?B`)
	s.press("Delete the files", url.Values{"id": {s.checkboxValue("shop.reclaimed")}, "confirm": {"delete"}})
	s.awaitText("", "Purging 1 table")
	wantFiles("reclaimed", 0)

	s.open("/ui/catalog/dropped?warehouse=team")
	s.press("Restore shop.restored", nil)
	must.Do(s.t, s.cluster.Client(), http.StatusOK, client.Get("/v1/team/namespaces/shop/tables/restored"))
	wantFiles("restored", filesOfATable)
}

// backUp creates and verifies a backup, and returns the id in the page's restore command.
func (s *consoleSite) backUp(previous string) (id string) {
	s.open("/ui/backups")
	s.press("Back up now", nil)
	await.True(s.t, "the backup", func() bool {
		text := s.open("")
		id = offeredBackup(text)
		return strings.Contains(text, "Back up now done") && id != "" && id != previous
	})
	s.press("Verify "+id, nil)
	s.awaitText("", regexp.QuoteMeta(id)+` just now [\d.]+ k?B \w+ done`)
	outputOf(s.t, s.cluster.Nodes[0], "backup verify "+id)
	return id
}

func (s *consoleSite) damageBackup(id, intact string) {
	var list management.BackupList
	noErrors(s.t, must.Do(s.t, s.cluster.Client(), http.StatusOK, client.Get("/management/v1/backups")).Decode(&list))
	keys := s.keys("backups", "catalog/")
	key := keys[slices.IndexFunc(keys, func(key string) bool { return strings.HasSuffix(key, list.Backups[0].Object) })]
	object, err := s.s3.GetObject(s.t.Context(), "backups", key, minio.GetObjectOptions{})
	noErrors(s.t, err)
	data, err := io.ReadAll(object)
	noErrors(s.t, err, object.Close())
	copy(data[len(data)/2:], "damaged!")
	s.put("backups", key, data)

	s.press("Verify "+id, nil)
	if offered := offeredBackup(s.awaitText("", regexp.QuoteMeta(id)+" can't be restored")); offered != intact {
		s.t.Errorf("the page offers to restore %s, want %s", offered, intact)
	}
	s.awaitText("/ui/", "the newest backup is damaged")
}

// offeredBackup returns the id in the page's command that restores one backup, or "".
func offeredBackup(text string) string {
	found := regexp.MustCompile(`without later changes floeberg backup restore --cluster-id \S+ (\S+)`).FindStringSubmatch(text)
	if found == nil {
		return ""
	}
	return found[1]
}

// awaitText reloads a page until its text matches a pattern, and returns that text. The link "" is the current page.
func (s *consoleSite) awaitText(link, pattern string) (text string) {
	s.t.Helper()
	wanted := regexp.MustCompile(pattern)
	await.Success(s.t, pattern, func() error {
		if text = s.open(link); !wanted.MatchString(text) {
			return fmt.Errorf("the page has: %s", text)
		}
		return nil
	})
	return text
}

func (s *consoleSite) put(bucket, key string, data []byte) {
	_, err := s.s3.PutObject(s.t.Context(), bucket, key, bytes.NewReader(data), int64(len(data)), minio.PutObjectOptions{})
	noErrors(s.t, err)
}

func (s *consoleSite) keys(bucket, prefix string) (keys []string) {
	for object := range s.s3.ListObjects(s.t.Context(), bucket, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		noErrors(s.t, object.Err)
		keys = append(keys, object.Key)
	}
	return keys
}
