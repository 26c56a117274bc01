package maintenance_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

const day = 24 * time.Hour

// byWriter makes a file name that of a writer, so that the file can be an orphan.
const byWriter = "5f0c7a9e-3b1d-4c62-9e84-a07d2b6f41c3-"

// lake is a test warehouse that contains a table named t. It has one node, which runs the maintenance.
type lake struct {
	*site
	node     *node
	runner   *tasks.Runner
	location string
	lastID   int64
	// before is a hook that runs before each call from a worker. If it returns an error, the worker is killed.
	before            atomic.Pointer[func(*worker.Call) error]
	runs, parallelism atomic.Int64
}

func inLake(t *testing.T, test func(*testing.T, *lake)) {
	t.Helper()
	inLakeWith(t, nil, test)
}

// inLakeWith runs test in a new lake whose table t has the given properties.
func inLakeWith(t *testing.T, properties map[string]string, test func(*testing.T, *lake)) {
	t.Helper()
	inSite(t, func(t *testing.T, s *site) { test(t, newLake(s, properties)) })
}

func newLake(s *site, properties map[string]string) *lake {
	l := &lake{site: s, location: s.create("t", properties)}
	l.node = &node{name: "a", work: l.work}
	l.runner = s.start(l.node)
	return l
}

func (l *lake) work(ctx context.Context, node worker.Node) error {
	l.runs.Add(1)
	return worker.RunParallel(ctx, func(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
		if before := l.before.Load(); before != nil {
			if err := (*before)(c); err != nil {
				return nil, &worker.ExitError{Message: err.Error()}
			}
		}
		return node(ctx, c)
	}, max(int(l.parallelism.Load()), 1))
}

// once runs a function ahead of the first call that matches.
func (l *lake) once(matches func(*worker.Call) bool, do func() error) {
	l.before.Store(new(func(c *worker.Call) error {
		if !matches(c) {
			return nil
		}
		l.before.Store(nil)
		return do()
	}))
}

func atStep(text string) func(*worker.Call) bool {
	return func(c *worker.Call) bool { return strings.Contains(c.Step, text) }
}

// pass advances replicated time. It first sets the modification time of new files to the current virtual time.
func (l *lake) pass(d time.Duration) {
	l.t.Helper()
	now := state.Time(l.log.NowMs())
	for _, location := range l.files() {
		if info, err := os.Stat(path(location)); err == nil && info.ModTime().After(now) {
			l.check(os.Chtimes(path(location), now, now))
		}
	}
	l.log.skip(d)
}

func (l *lake) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lake) load() (*catalog.Table, *iceberg.Table) {
	l.t.Helper()
	t, err := l.cat.LoadTable(l.t.Context(), "", ident("t"), catalog.LoadOptions{Decode: true})
	l.check(err)
	return t, t.Decoded
}

// snapshot is a snapshot of t with files of its own: a manifest list, a manifest, and the data files that it has added.
type snapshot struct {
	id                   int64
	list, manifest, data string
}

func (s snapshot) files() []string { return []string{s.list, s.manifest, s.data} }

// overwrite commits a snapshot that contains one new data file and the files in others. summary holds additional JSON
// members for the snapshot's summary.
func (l *lake) overwrite(summary string, others ...string) snapshot {
	l.t.Helper()
	l.lastID++
	s := snapshot{id: l.lastID, data: l.write(l.location+"/data/"+uuid.NewString()+".parquet", []byte("rows"))}
	entries := []manifesttest.Entry{{Path: s.data}}
	for _, other := range others {
		entries = append(entries, manifesttest.Entry{Path: other})
	}
	body := manifesttest.Manifest(s.id, entries)
	s.manifest = l.write(fmt.Sprintf("%s/metadata/"+byWriter+"%d-m0.avro", l.location, s.id), body)
	s.list = l.write(fmt.Sprintf("%s/metadata/snap-"+byWriter+"%d.avro", l.location, s.id),
		manifesttest.List(s.id, []manifesttest.File{{Path: s.manifest, Length: int64(len(body)), Existing: int64(len(others))}}))
	parent := "null"
	if _, t := l.load(); len(t.Heads()) > 0 {
		id, _ := t.CurrentSnapshotID()
		parent = fmt.Sprint(id)
	}
	if !strings.Contains(summary, `"operation"`) {
		summary += `,"operation":"overwrite"`
	}
	l.commit("t", fmt.Sprintf(`[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"parent-snapshot-id":%s,"sequence-number":%[1]d,"timestamp-ms":%[3]d,"manifest-list":%[4]q,
		"summary":{"total-data-files":"%[6]d"%[5]s}}},{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%[1]d}]`,
		s.id, parent, l.log.NowMs(), s.list, summary, len(entries)))
	return s
}

func (l *lake) set(property, value string) {
	l.t.Helper()
	l.commit("t", fmt.Sprintf(`[{"action":"set-properties","updates":{%q:%q}}]`, property, value))
}

func (l *lake) configure(req maintenance.SettingsChange) {
	l.t.Helper()
	_, err := l.schedule.Configure(l.t.Context(), ledger.Change{}, req)
	l.check(err)
}

func (l *lake) withoutDelay() {
	l.configure(maintenance.SettingsChange{DeleteDelay: new(time.Duration)})
}

// maintain runs the given parts of maintenance on t, and returns their results as text.
func (l *lake) maintain(req maintenance.Request) string {
	l.t.Helper()
	req.Identifier = ident("t")
	task, err := l.schedule.Start(l.t.Context(), ledger.Change{Principal: "operator"}, "", req)
	l.check(err)
	var results []string
	for _, r := range l.await("to be done", func(i tasks.Info) bool { return i.ID == task.ID && i.Status == tasks.Done }).Results {
		results = append(results, r.Job+" "+r.Outcome+": "+r.Message)
	}
	return strings.Join(results, "\n")
}

func only(parts ...worker.Part) maintenance.Request { return maintenance.Request{Parts: parts} }

// expect runs one part of maintenance, and checks that its result contains the given texts.
func (l *lake) expect(part worker.Part, texts ...string) {
	l.t.Helper()
	l.contains(l.maintain(only(part)), texts...)
}

func (l *lake) contains(got string, texts ...string) {
	l.t.Helper()
	for _, text := range texts {
		if !strings.Contains(got, text) {
			l.t.Fatalf("got %q, want %q in it", got, text)
		}
	}
}

func (l *lake) wantSnapshots(want ...int64) {
	l.t.Helper()
	var got []int64
	_, t := l.load()
	for s, err := range t.AllSnapshots() {
		l.check(err)
		got = append(got, s.ID)
	}
	if !slices.Equal(got, want) {
		l.t.Fatalf("the table has the snapshots %v, want %v", got, want)
	}
}

// wantData asserts that the warehouse contains exactly the given files, ignoring *.metadata.json files.
func (l *lake) wantData(want ...[]string) {
	l.t.Helper()
	all := map[string]bool{}
	for _, location := range slices.Concat(want...) {
		all[location] = true
	}
	for _, location := range l.files() {
		if strings.HasSuffix(location, ".metadata.json") {
			all[location] = true
		}
	}
	l.wantFiles(slices.Collect(maps.Keys(all)))
}

// keepScheduling runs the scheduler until the test ends.
func (l *lake) keepScheduling() {
	ctx, stop := context.WithCancel(context.Background())
	stopped := make(chan struct{})
	go func() { l.schedule.KeepScheduling(ctx, func() bool { return true }, slog.Default()); close(stopped) }()
	l.t.Cleanup(func() { stop(); <-stopped })
}

// settle advances virtual time until the scheduler and the node have finished all due work.
func settle() { <-time.After(70 * time.Second) }

func (l *lake) status() *maintenance.Status {
	l.t.Helper()
	s, err := l.schedule.Status(l.t.Context(), ledger.Read{}, nil)
	l.check(err)
	return s
}
