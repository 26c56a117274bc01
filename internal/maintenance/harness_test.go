package maintenance_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/bare404"
	"github.com/floeberg/floeberg/test/helpers/ledgertest"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

// sharedLog is a fake log that several nodes share. It applies their transactions to one real state machine.
type sharedLog struct {
	ledgertest.Log
	aheadMs atomic.Uint64 // how far replicated time is ahead of this machine's
	rows    atomic.Int64  // how many rows of the state were read
}

func (l *sharedLog) State() (*state.View, error) {
	v, err := l.Log.State()
	if err == nil {
		v.Reader = countingReader{v.Reader, &l.rows}
	}
	return v, err
}

func (l *sharedLog) View(context.Context, cluster.Consistency, time.Duration) (*state.View, error) {
	return l.State()
}

type countingReader struct {
	state.Reader
	rows *atomic.Int64
}

func (r countingReader) Get(key []byte) (state.Value, bool, error) {
	r.rows.Add(1)
	return r.Reader.Get(key)
}

func (r countingReader) Scan(keys state.KeyRange, visit func([]byte, state.Value) bool) error {
	return r.Reader.Scan(keys, func(key []byte, value state.Value) bool {
		r.rows.Add(1)
		return visit(key, value)
	})
}

func (l *sharedLog) now() uint64 { return uint64(time.Now().UnixMilli()) + l.aheadMs.Load() }

func (l *sharedLog) skip(d time.Duration) { l.aheadMs.Add(uint64(d.Milliseconds())) }

func (l *sharedLog) Propose(ctx context.Context, tx *command.Transaction) (command.Result, error) {
	if err := ctx.Err(); err != nil {
		return command.Result{}, err
	}
	return l.Log.Propose(ctx, tx)
}

// errDead is the error for the calls of a killed node.
var errDead = errors.New("this node is dead")

// node is one node's access to the log and the store. After the node is killed, its runner can reach neither of them.
type node struct {
	*sharedLog
	storage.Store
	name  string
	batch int // batch size of the purge; 0 selects the default
	ended func(tasks.Result, time.Duration)
	dead  atomic.Bool
	// work, if set, is the node's own worker. Remote workers connect through the field workers.
	work    func(context.Context, worker.Node) error
	workers *maintenance.Workers
	// deleting, if set, is called ahead of each call that deletes.
	deleting func(n *node, locations []string) error
}

func (n *node) Propose(ctx context.Context, tx *command.Transaction) (command.Result, error) {
	if n.dead.Load() {
		return command.Result{}, errDead
	}
	return n.sharedLog.Propose(ctx, tx)
}

func (n *node) Get(ctx context.Context, location string, most int64) ([]byte, error) {
	if n.dead.Load() {
		return nil, errDead
	}
	return n.Store.Get(ctx, location, most)
}

func (n *node) DeleteMany(ctx context.Context, locations []string) error {
	if n.deleting != nil {
		if err := n.deleting(n, locations); err != nil {
			return err
		}
	}
	if n.dead.Load() {
		return errDead
	}
	return n.Store.DeleteMany(ctx, locations)
}

// site is a test warehouse in a local directory.
type site struct {
	t        *testing.T
	log      *sharedLog
	dir      string
	root     string
	config   storage.Config
	store    storage.Store
	cat      *catalog.Catalog
	queue    *tasks.Queue
	schedule *maintenance.Schedule
	// oldestBackup is the time of the oldest backup in Unix milliseconds, or 0 if there is no backup.
	oldestBackup atomic.Uint64
	backupsFail  atomic.Bool
}

func newSite(t *testing.T) *site {
	t.Helper()
	config := storage.Config{S3: storage.S3Config{AccessKeyID: "id", SecretAccessKey: "secret"}}
	return newSiteIn(t, "file://"+filepath.Join(t.TempDir(), "wh"), config)
}

// newSiteIn returns a site whose root is a directory, or is in a bare404.Bucket.
func newSiteIn(t *testing.T, root string, config storage.Config) *site {
	t.Helper()
	s := &site{t: t, log: &sharedLog{Log: ledgertest.NewLog(t)}, dir: path(root), root: root, config: config}
	s.log.Clock = s.log.now
	var err error
	s.store, err = provider.Open(s.root, s.config)
	if err != nil {
		t.Fatal(err)
	}
	data, err := state.Encode(&state.Warehouse{Name: "default", Root: s.root, PurgeDelayMs: warehouse.NoPurgeDelayMs})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.log.Propose(t.Context(), &command.Transaction{Writes: []*command.Write{command.PutValue(state.WarehouseKey("default"), data)}}); err != nil {
		t.Fatal(err)
	}
	l := ledger.New(s.log, ledger.Options{})
	s.queue = tasks.NewQueue(l, "")
	s.queue.Register(maintenance.Purge{}.Kind(), maintenance.Maintain{}.Kind(), maintenance.Maintain{}.MeasureKind())
	s.cat, err = catalog.New(catalog.Options{
		DefaultPermissions: permit.Writer{Shares: true}, OldestBackup: s.listBackups, BackupSpan: 10 * day,
		Ledger: l, Tasks: s.queue, Stores: func(context.Context, string) (metadata.Store, error) { return s.store, nil }, NewUUID: uuid.NewString, DefaultWarehouse: func() string { return "default" },
	})
	if err != nil {
		t.Fatal(err)
	}
	s.schedule = &maintenance.Schedule{Catalog: s.cat, Ledger: l, Tasks: s.queue}
	t.Cleanup(func() {
		s.cat.Close()
		if err := s.store.Close(); err != nil {
			t.Error(err)
		}
	})
	if _, err := s.cat.CreateNamespace(t.Context(), ledger.Change{}, "", []string{"ns"}, nil); err != nil {
		t.Fatal(err)
	}
	return s
}

// inSite runs a test with a new site, in virtual time.
func inSite(t *testing.T, test func(*testing.T, *site)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(t, newSite(t)) })
}

// start starts a node's runner. The runner is stopped at the end of the test at the latest.
func (s *site) start(n *node) *tasks.Runner {
	s.t.Helper()
	n.sharedLog, n.Store = s.log, s.store
	purge := maintenance.Purge{Stores: func(context.Context, string) (maintenance.Store, error) { return n, nil }, Batch: n.batch}
	purge.Catalog, purge.Ledger = s.cat, s.schedule.Ledger
	n.workers = maintenance.NewWorkers(n.work, func() bool { return false })
	maintain := maintenance.Maintain{
		Catalog: s.cat, Ledger: s.schedule.Ledger, Workers: n.workers,
		OldestBackup: s.listBackups,
		Stores: func(context.Context, string) (*maintenance.Access, error) {
			return &maintenance.Access{Store: n, Root: s.root, Config: s.config}, nil
		},
	}
	queue := tasks.NewQueue(ledger.New(n, ledger.Options{}), n.name)
	queue.Register(purge.Kind(), maintain.Kind(), maintain.MeasureKind())
	r, err := queue.Start(tasks.Options{Logger: slog.New(slog.DiscardHandler), RunEnded: n.ended})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		if err := r.Stop(context.Background()); err != nil {
			s.t.Error(err)
		}
	})
	return r
}

// listBackups returns the time of the oldest backup, or an error while backupsFail is set.
func (s *site) listBackups(context.Context) (time.Time, error) {
	if s.backupsFail.Load() {
		return time.Time{}, storage.ErrUnavailable
	}
	return state.Time(s.oldestBackup.Load()), nil
}

func path(location string) string { return bare404.Path(strings.TrimPrefix(location, "file://")) }

// write makes a file, as an engine does.
func (s *site) write(location string, body []byte) string {
	s.t.Helper()
	if err := os.MkdirAll(filepath.Dir(path(location)), 0o755); err != nil {
		s.t.Fatal(err)
	}
	if err := os.WriteFile(path(location), body, 0o644); err != nil {
		s.t.Fatal(err)
	}
	return location
}

// files lists all files of the warehouse.
func (s *site) files() []string {
	s.t.Helper()
	var found []string
	err := filepath.WalkDir(s.dir, func(p string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a purge has just removed the folder
		}
		if err == nil && !d.IsDir() {
			found = append(found, s.root+strings.TrimPrefix(p, s.dir))
		}
		return err
	})
	if err != nil {
		s.t.Fatal(err)
	}
	slices.Sort(found)
	return found
}

const schema = `{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"id","required":true,"type":"long"},{"id":2,"name":"data","required":false,"type":"string"}]}`

// create creates a table in its own directory below the namespace's location.
func (s *site) create(name string, properties map[string]string) (location string) {
	s.t.Helper()
	location = s.root + "/ns/" + name
	_, err := s.cat.CreateTable(s.t.Context(), ledger.Change{}, "", catalog.CreateTable{
		Identifier: ident(name), Location: location, Schema: json.RawMessage(schema), Properties: properties,
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return location
}

func ident(name string) catalog.Identifier {
	return catalog.Identifier{Namespace: catalog.Namespace{"ns"}, Name: name}
}

func (s *site) commit(name, updates string) {
	s.t.Helper()
	ups, err := iceberg.ParseUpdates(s.t.Context(), []byte(updates))
	if err != nil {
		s.t.Fatal(err)
	}
	if _, err := s.cat.CommitTable(s.t.Context(), ledger.Change{}, "", catalog.CommitTable{Identifier: ident(name), Updates: ups}); err != nil {
		s.t.Fatal(err)
	}
}

// addSnapshot commits a snapshot whose parent is the previous snapshot.
func (s *site) addSnapshot(name string, id int64, list string) {
	s.t.Helper()
	parent := ""
	if id > 1 {
		parent = fmt.Sprintf(`"parent-snapshot-id":%d,`, id-1)
	}
	s.commit(name, fmt.Sprintf(`[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,%s"sequence-number":%d,"timestamp-ms":%d,"manifest-list":%q,"summary":{"operation":"append"},"schema-id":0}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%d}]`,
		id, parent, id, s.log.NowMs(), list, id))
}

// fill gives a table a history. Each snapshot adds one manifest with the given number of files, and every third manifest
// lists delete files. The table also gets table statistics and partition statistics.
func (s *site) fill(name, location string, snapshots, files int) {
	s.t.Helper()
	var listed []manifesttest.File
	mark := uuid.NewString()
	for snapshot := int64(1); snapshot <= int64(snapshots); snapshot++ {
		deletes := snapshot%3 == 0
		var entries []manifesttest.Entry
		for i := range files {
			file := s.write(fmt.Sprintf("%s/data/p=%d%%2F/%d-%s.parquet", location, i%3, snapshot, uuid.NewString()), nil)
			entries = append(entries, manifesttest.Entry{Path: file, Deletes: deletes})
			if i == 0 && snapshot > 1 {
				// An earlier manifest lists this file too, as after a manifest merge.
				entries = append(entries, manifesttest.Entry{Path: file, Deletes: deletes})
			}
		}
		body := manifesttest.Manifest(snapshot, entries)
		m := s.write(fmt.Sprintf("%s/metadata/%d-m0-%s.avro", location, snapshot, mark), body)
		listed = append(listed, manifesttest.File{Path: m, Length: int64(len(body)), Deletes: deletes})
		s.addSnapshot(name, snapshot, s.write(fmt.Sprintf("%s/metadata/snap-%d-%s.avro", location, snapshot, mark), manifesttest.List(snapshot, listed)))
	}
	s.commit(name, fmt.Sprintf(`[{"action":"set-statistics","statistics":{"snapshot-id":1,"statistics-path":%q,"file-size-in-bytes":1,"file-footer-size-in-bytes":1,"blob-metadata":[]}},
		{"action":"set-partition-statistics","partition-statistics":{"snapshot-id":1,"statistics-path":%q,"file-size-in-bytes":1}}]`,
		s.write(location+"/metadata/"+mark+".stats", nil), s.write(location+"/metadata/partition-"+mark+".parquet", nil)))
}

func (s *site) drop(name string) {
	s.t.Helper()
	if _, err := s.cat.DropTable(s.t.Context(), ledger.Change{Principal: "somebody"}, "", ident(name), true); err != nil {
		s.t.Fatal(err)
	}
}

// task returns the newest task.
func (s *site) task() tasks.Info {
	s.t.Helper()
	list, err := s.queue.List(s.t.Context(), ledger.Read{}, "", ledger.Page{})
	if err != nil {
		s.t.Fatal(err)
	}
	if len(list.Tasks) == 0 {
		s.t.Fatal("there is no task")
	}
	return list.Tasks[len(list.Tasks)-1]
}

// await waits until the newest task satisfies a condition.
func (s *site) await(what string, holds func(tasks.Info) bool) tasks.Info {
	s.t.Helper()
	var last tasks.Info
	await.Success(s.t, "a task "+what, func() error {
		if last = s.task(); !holds(last) {
			return fmt.Errorf("it is %+v", last)
		}
		return nil
	})
	return last
}

func (s *site) awaitDone() tasks.Info {
	s.t.Helper()
	return s.await("to be done", func(i tasks.Info) bool { return i.Status == tasks.Done })
}

// wantFiles checks that the warehouse has exactly the given files.
func (s *site) wantFiles(want []string) {
	s.t.Helper()
	want = slices.Clone(want)
	slices.Sort(want)
	if diff := cmp.Diff(want, s.files()); diff != "" {
		s.t.Fatalf("files (-want +there):\n%s", diff)
	}
}
