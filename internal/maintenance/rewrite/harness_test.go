package rewrite_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

func noError(err error) {
	if err != nil {
		panic(err)
	}
}

func succeeded[T any](v T, err error) T {
	noError(err)
	return v
}

// piped returns a value as another process gets it.
func piped[T any](v T) (out T) {
	noError(json.Unmarshal(succeeded(json.Marshal(v)), &out))
	return out
}

func wantRefusal(t *testing.T, err error, reason string) {
	t.Helper()
	if !errors.Is(err, rewrite.ErrRefused) || !strings.Contains(err.Error(), reason) {
		t.Errorf("got the error %v, want a refusal with %q", err, reason)
	}
}

// memoryStore refuses to overwrite a file.
type memoryStore struct {
	mu    sync.Mutex
	files map[string][]byte
	// damages makes Put lose the last byte.
	damages bool
	reads   int
}

func (s *memoryStore) Get(_ context.Context, location string, _ int64) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reads++
	if body, ok := s.files[location]; ok {
		return body, nil
	}
	return nil, fmt.Errorf("%s does not exist", location)
}

func (s *memoryStore) Put(_ context.Context, location string, body ...[]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.files[location] != nil {
		return fmt.Errorf("%s exists", location)
	}
	if s.files[location] = slices.Concat(body...); s.damages {
		s.files[location] = s.files[location][:len(s.files[location])-1]
	}
	return nil
}

func (s *memoryStore) Upload(ctx context.Context, location string, r io.Reader) (int64, error) {
	body, err := io.ReadAll(r)
	if err != nil {
		return 0, err
	}
	return int64(len(body)), s.Put(ctx, location, body)
}

func (s *memoryStore) ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error) {
	body, err := s.Get(ctx, location, 0)
	if err != nil {
		return nil, err
	}
	return body[offset:][:length], nil
}

const folder = "s3://lake/t/metadata"

// lake is a table with the columns key and part. Spec 0 is unpartitioned, and spec 1 is partitioned by part.
type lake struct {
	t     *testing.T
	store *memoryStore
	table *iceberg.Table
	made  int64 // counts snapshots, files and rows
	content
	layouts map[[2]int]*manifest.Layout // by format version and spec
}

// file is an entry of a manifest with its spec.
type file struct {
	*manifest.Record
	spec int
}

func newLake(t *testing.T, version int) *lake {
	t.Helper()
	l := &lake{t: t, store: &memoryStore{files: map[string][]byte{}}, content: newContent(), layouts: map[[2]int]*manifest.Layout{}}
	l.table = succeeded(iceberg.NewTable(env(), iceberg.CreateSpec{
		Location: "s3://lake/t", Properties: map[string]string{"format-version": strconv.Itoa(version)},
		Schema: []byte(`{"type":"struct","fields":[{"id":1,"name":"key","required":true,"type":"long"},{"id":2,"name":"part","required":false,"type":"int"}]}`),
	}))
	l.update(`{"action":"add-spec","spec":{"spec-id":1,"fields":[{"source-id":2,"field-id":1000,"name":"part","transform":"identity"}]}}`)
	return l
}

func env() iceberg.Env { return iceberg.Env{NowMs: time.Now().UnixMilli(), NewUUID: uuid.NewString} }

func (l *lake) next() int64 {
	l.made++
	return l.made
}

func (l *lake) update(updates string) {
	l.t.Helper()
	var err error
	if l.table, _, err = iceberg.Apply(l.t.Context(), env(), l.table, nil, succeeded(iceberg.ParseUpdates(l.t.Context(), []byte("["+updates+"]")))); err != nil {
		l.t.Fatal(err)
	}
}

func (l *lake) set(property, value string) {
	l.update(fmt.Sprintf(`{"action":"set-properties","updates":{%q:%q}}`, property, value))
}

func (l *lake) dropPart() {
	l.update(`{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"key","required":true,"type":"long"}]}},
		{"action":"set-current-schema","schema-id":-1}`)
}

func (l *lake) moveMain(snapshot int64) {
	l.update(fmt.Sprintf(`{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%d}`, snapshot))
}

func (l *lake) commit(snapshot []byte) {
	l.t.Helper()
	var s struct {
		ID int64 `json:"snapshot-id"`
	}
	noError(json.Unmarshal(snapshot, &s))
	l.update(fmt.Sprintf(`{"action":"add-snapshot","snapshot":%s}`, snapshot))
	l.moveMain(s.ID)
}

func (l *lake) main() iceberg.Snapshot {
	id, _ := l.table.CurrentSnapshotID()
	s, _ := l.table.Snapshot(id)
	return s
}

func (l *lake) summary() map[string]string { return l.table.SnapshotSummary(l.main().ID) }

func (l *lake) manifests() []manifest.Listed {
	if l.main().ManifestList == "" {
		return nil
	}
	return succeeded(manifest.ReadListed(bytes.NewReader(l.store.files[l.main().ManifestList])))
}

func (l *lake) layout(spec int) *manifest.Layout {
	key := [2]int{l.table.FormatVersion(), spec}
	if l.layouts[key] == nil {
		l.layouts[key] = succeeded(manifest.NewLayout(l.table, l.table.PartitionSpecs()[spec]))
	}
	return l.layouts[key]
}

func (l *lake) filesOf(m *manifest.Listed) (files []file) {
	for r, err := range l.layout(m.SpecID).Records(bytes.NewReader(l.store.files[m.Path]), &m.File) {
		noError(err)
		r.Status = manifest.FileExisting
		files = append(files, file{r, m.SpecID})
	}
	return files
}

// files returns the data files and delete files of main, ordered by path and offset.
func (l *lake) files() (files []file) {
	for _, m := range l.manifests() {
		files = append(files, l.filesOf(&m)...)
	}
	slices.SortFunc(files, func(a, b file) int { return strings.Compare(a.id(), b.id()) })
	return files
}

func (f file) id() string { return f.Path + " " + strconv.FormatInt(f.ContentOffset, 10) }

func (l *lake) has(f file) bool {
	return slices.ContainsFunc(l.files(), func(live file) bool { return live.id() == f.id() })
}

// write commits a snapshot as a client does, with one new manifest for each spec and content.
func (l *lake) write(added []file, removed ...file) {
	l.t.Helper()
	h := manifest.ListHeader{Version: l.table.FormatVersion(), SnapshotID: l.next(), ParentID: l.main().ID}
	h.SequenceNumber, h.FirstRowID = l.table.Numbers()
	var list []manifest.Listed
	for _, m := range l.manifests() {
		if len(removed) == 0 && m.Files() > 0 {
			list = append(list, m)
			continue
		}
		files := l.filesOf(&m)
		kept := slices.DeleteFunc(slices.Clone(files), func(f file) bool {
			return slices.ContainsFunc(removed, func(r file) bool { return r.id() == f.id() })
		})
		if len(kept) < len(files) {
			added = slices.Concat(added, kept)
		} else if len(files) > 0 {
			list = append(list, m)
		}
	}
	writers := map[int]*manifest.Writer{}
	for _, f := range added {
		kind := 2*f.spec + int(min(f.Content, 1))
		if writers[kind] == nil {
			writers[kind] = l.layout(f.spec).NewWriter(f.Content != 0, h.SnapshotID, h.SequenceNumber)
		}
		noError(writers[kind].Add(f.Record))
	}
	for _, kind := range slices.Sorted(maps.Keys(writers)) {
		body, m, err := writers[kind].Finish(fmt.Sprintf("%s/%d.avro", folder, l.next()))
		l.store.files[m.Path], list = succeeded(body, err), append(list, m)
	}
	l.writeList(h, list)
}

func (l *lake) writeList(h manifest.ListHeader, list []manifest.Listed) {
	l.t.Helper()
	location := fmt.Sprintf("%s/snap-%d.avro", folder, h.SnapshotID)
	body, rowIDs, err := manifest.ListOf(h, list)
	l.store.files[location] = succeeded(body, err)
	s := map[string]any{
		"snapshot-id": h.SnapshotID, "sequence-number": h.SequenceNumber, "timestamp-ms": env().NowMs, "manifest-list": location,
		"summary": map[string]string{"operation": "overwrite", "total-records": "7", "flink.job-id": "stream"},
	}
	if h.ParentID != 0 {
		s["parent-snapshot-id"] = h.ParentID
	}
	if h.Version > 2 {
		s["first-row-id"], s["added-rows"] = h.FirstRowID, rowIDs
	}
	l.commit(succeeded(json.Marshal(s)))
}

// editList changes the manifest list of main in place.
func (l *lake) editList(edit func([]manifest.Listed) []manifest.Listed) {
	body, _, err := manifest.ListOf(manifest.ListHeader{Version: l.table.FormatVersion()}, edit(l.manifests()))
	l.store.files[l.main().ManifestList] = succeeded(body, err)
}

func (l *lake) merge() (*rewrite.Change, error) {
	return rewrite.MergeManifests(l.t.Context(), l.store, l.table, folder, false)
}

func (l *lake) plan() ([]rewrite.Group, error) {
	groups, _, err := rewrite.PlanCompaction(l.t.Context(), l.store, l.table, rewrite.PlanOptions{})
	return groups, err
}

func (l *lake) replace(done []*rewrite.Compacted) (*rewrite.Change, error) {
	return rewrite.Replace(l.t.Context(), l.store, l.table, done, folder)
}
