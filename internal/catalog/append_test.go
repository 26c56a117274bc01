package catalog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
)

// tableDocument has the members of a table's metadata that appends change.
type tableDocument struct {
	UUID      string             `json:"table-uuid"`
	Location  string             `json:"location"`
	Sequence  int64              `json:"last-sequence-number"`
	NextRowID int64              `json:"next-row-id"`
	Current   int64              `json:"current-snapshot-id"`
	Snapshots []snapshotDocument `json:"snapshots"`
	Log       []json.RawMessage  `json:"snapshot-log"`
}

type snapshotDocument struct {
	ID         int64             `json:"snapshot-id"`
	Parent     int64             `json:"parent-snapshot-id"`
	Sequence   int64             `json:"sequence-number"`
	FirstRowID int64             `json:"first-row-id"`
	AddedRows  int64             `json:"added-rows"`
	List       string            `json:"manifest-list"`
	Summary    map[string]string `json:"summary"`
}

func decode(t testing.TB, table *Table) (doc tableDocument) {
	t.Helper()
	if err := json.Unmarshal(bytes.Join(table.Metadata, nil), &doc); err != nil {
		t.Fatal(err)
	}
	return doc
}

// appender appends as an engine does: it writes a manifest list based on the table version that it last loaded.
type appender struct {
	*site
	id      Identifier
	version int
	merges  bool   // whether it merges all manifests into one
	file    string // the data file that it adds; by default a new one
}

// appendable creates a table with the property floeberg.rebase-appends set to true, and returns an appender for the table.
func (s *site) appendable(c *Catalog, version int, name string) *appender {
	s.t.Helper()
	_, err := c.CreateTable(s.t.Context(), ledger.Change{}, "", CreateTable{
		Identifier: ident("ns", name), Schema: json.RawMessage(testSchema),
		Properties: map[string]string{"format-version": fmt.Sprint(version), "floeberg.rebase-appends": "true"},
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return &appender{site: s, id: ident("ns", name), version: version}
}

// onto returns the commit that appends a snapshot of ten rows to the table version that the client has loaded.
func (a *appender) onto(seen tableDocument, snapshot int64) CommitTable {
	a.t.Helper()
	parent, list, parentID := int64(-1), manifest.NewList(a.version, -1), "null"
	if seen.Current > 0 {
		parent, parentID = seen.Current, fmt.Sprint(seen.Current)
		for _, s := range seen.Snapshots {
			if s.ID != parent {
				continue
			}
			raw, err := os.ReadFile(pathOf(s.List))
			if err != nil {
				a.t.Fatal(err)
			}
			if list, err = manifest.ReadHead(bytes.NewReader(raw), a.version, parent); err != nil {
				a.t.Fatal(err)
			}
		}
	}
	location := listOf(seen, snapshot)
	file := cmp.Or(a.file, fmt.Sprintf("%s/data/%d.parquet", seen.Location, snapshot))
	if err := os.WriteFile(pathOf(manifestOf(seen, snapshot)), manifest.Adding(file), 0o600); err != nil {
		a.t.Fatal(err)
	}
	list = list.Add(manifestOf(seen, snapshot), snapshot, seen.Sequence+1, seen.NextRowID, 10, a.merges)
	a.write(seen, snapshot, list.File(parent, seen.Sequence+1, seen.NextRowID))
	rows := ""
	if a.version > 2 {
		added := 10
		if a.merges {
			added += 10 * len(seen.Snapshots)
		}
		rows = fmt.Sprintf(`"first-row-id":%d,"added-rows":%d,`, seen.NextRowID, added)
	}
	reqs := fmt.Sprintf(`[{"type":"assert-ref-snapshot-id","ref":"main","snapshot-id":%s},{"type":"assert-table-uuid","uuid":%q}]`, parentID, seen.UUID)
	ups := fmt.Sprintf(`[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"parent-snapshot-id":%s,"sequence-number":%d,"timestamp-ms":%d,%s"manifest-list":%q,"schema-id":0,
			"summary":{"operation":"append","added-records":"10","added-data-files":"1","total-records":"%d","total-data-files":"%d","total-delete-files":"0","engine":"x"}}},
			{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%d}]`,
		snapshot, parentID, seen.Sequence+1, time.Now().UnixMilli(), rows, location, 10*list.Len(), list.Len(), snapshot)
	return commitBody(a.t, a.id, `{"requirements":`+reqs+`,"updates":`+ups+`}`)
}

func listOf(seen tableDocument, snapshot int64) string {
	return fmt.Sprintf("%s/metadata/snap-%d-0-x.avro", seen.Location, snapshot)
}

func manifestOf(seen tableDocument, snapshot int64) string {
	return fmt.Sprintf("%s/metadata/%d-m0.avro", seen.Location, snapshot)
}

// write writes the manifest list of a snapshot.
func (a *appender) write(seen tableDocument, snapshot int64, list []byte) {
	a.t.Helper()
	if err := os.WriteFile(pathOf(listOf(seen, snapshot)), list, 0o600); err != nil {
		a.t.Fatal(err)
	}
}

func never() bool { return false }

// commitBody parses the JSON body of a commit request into a CommitTable.
func commitBody(t testing.TB, id Identifier, body string) CommitTable {
	t.Helper()
	var parts struct{ Requirements, Updates json.RawMessage }
	if err := json.Unmarshal([]byte(body), &parts); err != nil {
		t.Fatal(err)
	}
	req := commit(t, id, string(parts.Requirements), string(parts.Updates))
	req.Body = []byte(body)
	return req
}

// append appends a snapshot to the table version that the client has loaded.
func (a *appender) append(c *Catalog, seen tableDocument, snapshot int64) {
	a.t.Helper()
	if _, err := c.CommitTable(a.t.Context(), ledger.Change{}, "", a.onto(seen, snapshot)); err != nil {
		a.t.Fatal(err)
	}
}

// check fails the test unless the table has exactly the wanted snapshots. Each must have correct totals and one more
// manifest than its parent.
func (a *appender) check(c *Catalog, want ...int64) {
	a.t.Helper()
	doc := decode(a.t, mustLoad(a.t, c, "ns", a.id.Name))
	var got []int64
	paths := map[string]int64{}
	previous, nextRowID := int64(0), int64(0)
	for i, s := range doc.Snapshots {
		got = append(got, s.ID)
		if s.Parent != previous || s.Sequence != int64(i)+1 || a.version > 2 && (s.FirstRowID != nextRowID || s.AddedRows != 10) {
			a.t.Errorf("snapshot %d is %+v after %d", i, s, previous)
		}
		if n := fmt.Sprint(10 * (i + 1)); s.Summary["total-records"] != n || s.Summary["total-data-files"] != fmt.Sprint(i+1) || s.Summary["engine"] != "x" {
			a.t.Errorf("snapshot %d has the summary %v, want %s rows", i, s.Summary, n)
		}
		raw, err := os.ReadFile(pathOf(s.List))
		if err != nil {
			a.t.Fatal(err)
		}
		seen := map[string]int64{}
		for f, err := range manifest.ReadList(bytes.NewReader(raw)) {
			if err != nil {
				a.t.Fatal(err)
			}
			seen[f.Path] = f.SequenceNumber
			if _, old := paths[f.Path]; !old && (f.SnapshotID != s.ID || f.SequenceNumber != s.Sequence || a.version > 2 && *f.FirstRowID != nextRowID) {
				a.t.Errorf("snapshot %d: %+v", i, f)
			}
		}
		if len(seen) != i+1 {
			a.t.Errorf("snapshot %d has %d manifests: %v", i, len(seen), seen)
		}
		for path, sequence := range paths {
			if seen[path] != sequence {
				a.t.Errorf("snapshot %d lost or changed %s", i, path)
			}
		}
		paths, previous, nextRowID = seen, s.ID, nextRowID+10
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) || len(doc.Log) != len(want) || a.version > 2 && doc.NextRowID != nextRowID {
		a.t.Errorf("the table has snapshots %v, want %v; %d in the log, next row id %d", got, want, len(doc.Log), doc.NextRowID)
	}
}

// Appends that were prepared from the same parent all succeed through several nodes, and leave no unreferenced files.
func TestLateAppendsAreRebased(t *testing.T) {
	t.Parallel()
	for version := 2; version <= 3; version++ {
		s := newSite(t)
		leader := s.node()
		follower := func(o *Options) { o.Leads, o.AskLeader = never, leader.Appends.Handle }
		nodes := []*Catalog{leader, s.node(follower), s.node(follower)}
		mustNamespace(t, nodes[0], "ns")
		a := s.appendable(nodes[0], version, "t")
		var ids []int64
		for round := range 3 {
			seen := decode(t, mustLoad(t, nodes[0], "ns", "t"))
			var writers sync.WaitGroup
			for i := range 12 {
				id := int64(100*(round+1) + i)
				ids = append(ids, id)
				req := a.onto(seen, id)
				writers.Go(func() {
					made, err := nodes[i%3].CommitTable(t.Context(), keyed(fmt.Sprint(id), "x"), "", req)
					if err != nil {
						t.Errorf("append %d: %v", id, err)
						return
					}
					if !slices.ContainsFunc(decode(t, made).Snapshots, func(s snapshotDocument) bool { return s.ID == id }) {
						t.Errorf("the answer to append %d lacks it", id)
					}
				})
			}
			writers.Wait()
		}
		a.check(nodes[1], ids...)
		doc := decode(t, mustLoad(t, nodes[0], "ns", "t"))
		for _, c := range nodes {
			c.janitorIdle(t)
		}
		lists := map[string]bool{}
		for _, snapshot := range doc.Snapshots {
			lists[filepath.Base(snapshot.List)] = true
		}
		left, _ := filepath.Glob(filepath.Join(pathOf(doc.Location), "metadata", "snap-*.avro"))
		for _, path := range left {
			if !lists[filepath.Base(path)] {
				t.Errorf("%s is left", filepath.Base(path))
			}
		}
		if len(left) != len(lists) {
			t.Errorf("%d manifest lists for %v", len(left), slices.Sorted(maps.Keys(lists)))
		}
	}
}

// An append is rebased only if it purely adds to the snapshot that the client saw, and only if the table allows rebases.
func TestOtherLateCommitsAreRefused(t *testing.T) {
	t.Parallel()
	type spoil = func(a *appender, c *Catalog, req CommitTable) CommitTable
	replace := func(old, with string) spoil {
		return func(a *appender, _ *Catalog, req CommitTable) CommitTable {
			body := strings.Replace(string(req.Body), old, with, 1)
			if body == string(req.Body) {
				a.t.Fatalf("%s is not in %s", old, body)
			}
			return commitBody(a.t, a.id, body)
		}
	}
	meanwhile := func(updates string) spoil {
		return func(a *appender, c *Catalog, req CommitTable) CommitTable {
			if _, err := c.CommitTable(a.t.Context(), ledger.Change{}, "", commit(a.t, a.id, `[]`, updates)); err != nil {
				a.t.Fatal(err)
			}
			return req
		}
	}
	for name, spoil := range map[string]spoil{
		"overwrite":      replace(`"operation":"append"`, `"operation":"overwrite"`),
		"another update": replace(`"updates":[`, `"updates":[{"action":"set-properties","updates":{"a":"b"}},`),
		"another parent": replace(`"parent-snapshot-id":1,`, ``),
		"another list":   replace(`snap-3-0-x`, `snap-1-0-x`),
		"no property":    meanwhile(`[{"action":"remove-properties","removals":["floeberg.rebase-appends"]}]`),
		"new schema": meanwhile(`[{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"id","required":true,"type":"long"}]}},
			{"action":"set-current-schema","schema-id":-1}]`),
		"new retention": meanwhile(`[{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":2,"min-snapshots-to-keep":3}]`),
		"missing manifest": func(a *appender, c *Catalog, req CommitTable) CommitTable {
			if err := os.Remove(pathOf(manifestOf(decode(a.t, mustLoad(a.t, c, "ns", "t")), 3))); err != nil {
				a.t.Fatal(err)
			}
			return req
		},
		"client needs the conflict": func(_ *appender, _ *Catalog, req CommitTable) CommitTable {
			req.Rebase = RebaseNever
			return req
		},
		"lost manifests": func(a *appender, c *Catalog, req CommitTable) CommitTable {
			doc := decode(a.t, mustLoad(a.t, c, "ns", "t"))
			a.write(doc, 3, manifest.NewList(2, -1).Add(manifestOf(doc, 3), 3, 2, 0, 10, false).File(1, 2, 0))
			return req
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			c := s.node()
			mustNamespace(t, c, "ns")
			a := s.appendable(c, 2, "t")
			a.append(c, decode(t, mustLoad(t, c, "ns", "t")), 1)
			seen := decode(t, mustLoad(t, c, "ns", "t"))
			late := a.onto(seen, 3)
			a.append(c, seen, 2)
			_, err := c.CommitTable(t.Context(), ledger.Change{}, "", spoil(a, c, late))
			wantKind(t, err, ledger.KindCommitFailed)
			a.check(c, 1, 2)
		})
	}
}

// If a client retries an append after a lost response, the append is not committed twice, even though it was rebased.
func TestRebasedAppendIsRepeated(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	a := s.appendable(c, 2, "t")
	seen := decode(t, mustLoad(t, c, "ns", "t"))
	for _, ch := range []ledger.Change{{}, keyed("k", "r")} {
		id := int64(1 + len(ch.Key))
		late := a.onto(seen, id)
		a.append(c, seen, 10*id)
		for range 3 {
			made, err := c.CommitTable(t.Context(), ch, "", late)
			if err != nil {
				t.Fatal(err)
			}
			if doc := decode(t, made); doc.Current != id {
				t.Errorf("the answer has snapshot %d, want %d", doc.Current, id)
			}
		}
	}
	a.check(c, 1, 2, 10, 20)
}

// A rebased append may remove old snapshots, unless a branch or tag has since been set to one of them.
func TestRebasedAppendRemovesSnapshots(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	a := s.appendable(c, 2, "t")
	for id := int64(1); id <= 3; id++ {
		a.append(c, decode(t, mustLoad(t, c, "ns", "t")), id)
	}
	seen := decode(t, mustLoad(t, c, "ns", "t"))
	removing := func(id, old int64) CommitTable {
		body := string(a.onto(seen, id).Body)
		return commitBody(t, a.id, strings.Replace(body, `"updates":[`, fmt.Sprintf(`"updates":[{"action":"remove-snapshots","snapshot-ids":[%d]},`, old), 1))
	}
	first, second := removing(4, 1), removing(5, 2)
	a.append(c, seen, 6)
	if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", first); err != nil {
		t.Fatal(err)
	}
	tag := commit(t, a.id, `[]`, `[{"action":"set-snapshot-ref","ref-name":"kept","type":"tag","snapshot-id":2}]`)
	if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", tag); err != nil {
		t.Fatal(err)
	}
	_, err := c.CommitTable(t.Context(), ledger.Change{}, "", second)
	wantKind(t, err, ledger.KindCommitFailed)
	var left []int64
	for _, s := range decode(t, mustLoad(t, c, "ns", "t")).Snapshots {
		left = append(left, s.ID)
	}
	if !slices.Equal(left, []int64{2, 3, 6, 4}) {
		t.Errorf("the table has snapshots %v", left)
	}
}

// plain creates a table with the property floeberg.rebase-appends set to false, and returns an appender for the table.
func (s *site) plain(c *Catalog, version int) *appender {
	s.t.Helper()
	mustNamespace(s.t, c, "ns")
	a := s.appendable(c, version, "t")
	if _, err := c.CommitTable(s.t.Context(), ledger.Change{}, "", setProperty(s.t, a.id, "floeberg.rebase-appends", "false")); err != nil {
		s.t.Fatal(err)
	}
	return a
}

// seen loads the table and returns its current metadata.
func (a *appender) seen(c *Catalog) tableDocument {
	a.t.Helper()
	return decode(a.t, mustLoad(a.t, c, "ns", a.id.Name))
}

func asking(req CommitTable) CommitTable {
	req.Rebase = RebaseAlways
	return req
}

// rewritten returns a copy of a commit with one string replaced in its body.
func rewritten(t testing.TB, req CommitTable, old, with string) CommitTable {
	t.Helper()
	if !strings.Contains(string(req.Body), old) {
		t.Fatalf("%s is not in %s", old, req.Body)
	}
	return commitBody(t, req.Identifier, strings.Replace(string(req.Body), old, with, 1))
}

// If a writer asks for a rebase, its append is rebased over those of other writers. Writers that don't ask still get conflicts.
func TestWriterAsksForRebase(t *testing.T) {
	t.Parallel()
	for version := 2; version <= 3; version++ {
		s := newSite(t)
		leader := s.node()
		c := s.node(func(o *Options) { o.Leads, o.AskLeader = never, leader.Appends.Handle })
		a := s.plain(c, version)
		empty := a.seen(c)
		a.append(c, empty, 1)
		one := a.seen(c)
		a.append(c, one, 2)
		_, err := c.CommitTable(t.Context(), ledger.Change{}, "", a.onto(one, 3))
		wantKind(t, err, ledger.KindCommitFailed)
		if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", asking(a.onto(one, 4))); err != nil {
			t.Fatal(err)
		}
		a.append(c, a.seen(c), 5)
		// For the first append, the leader has cached some of the snapshots since the append's parent. The second append has an older
		// parent, which precedes all cached snapshots.
		for id, seen := range []tableDocument{one, empty} {
			if _, err := c.CommitTransaction(t.Context(), ledger.Change{}, "", []CommitTable{asking(a.onto(seen, int64(6+id)))}); err != nil {
				t.Fatal(err)
			}
		}
		_, err = c.CommitTransaction(t.Context(), ledger.Change{}, "", []CommitTable{a.onto(one, 8)})
		wantKind(t, err, ledger.KindCommitFailed)
		a.check(c, 1, 2, 4, 5, 6, 7)
	}
}

// An append is not rebased over a snapshot that may have removed rows, nor over more snapshots than a rebase may read.
func TestHistoriesThatStopARebase(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	a := s.plain(c, 2)
	var seen []tableDocument
	for id := range int64(maxReplayed + 1) {
		seen = append(seen, a.seen(c))
		a.append(c, seen[id], id+1)
	}
	_, err := c.CommitTable(t.Context(), ledger.Change{}, "", asking(a.onto(seen[0], 1000)))
	wantKind(t, err, ledger.KindCommitFailed)
	if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", asking(a.onto(seen[1], 1001))); err != nil {
		t.Fatal(err)
	}
	last := a.seen(c)
	if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", rewritten(t, a.onto(last, 1002), `"append"`, `"overwrite"`)); err != nil {
		t.Fatal(err)
	}
	_, err = c.CommitTable(t.Context(), ledger.Change{}, "", asking(a.onto(last, 1003)))
	wantKind(t, err, ledger.KindCommitFailed)
}

func TestAppendAfterACommitToAnotherBranch(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	a := s.plain(c, 3)
	a.append(c, a.seen(c), 1)
	one := a.seen(c)
	branch := rewritten(t, a.onto(one, 2), `"ref-name":"main"`, `"ref-name":"audit"`)
	for _, req := range []CommitTable{branch, asking(a.onto(one, 3))} {
		if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", req); err != nil {
			t.Fatal(err)
		}
	}
	if got := a.seen(c).Snapshots[2]; got.ID != 3 || got.Parent != 1 || got.Sequence != 3 || got.FirstRowID != 20 || got.Summary["total-records"] != "20" {
		t.Errorf("the late snapshot is %+v", got)
	}
}

// An append is refused if its partition spec has since been removed, because no client could read the resulting table.
func TestAppendWithARemovedPartitionSpec(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	a := s.plain(c, 2)
	empty := a.seen(c)
	a.append(c, empty, 1)
	for _, updates := range []string{
		`[{"action":"add-spec","spec":{"fields":[{"source-id":1,"name":"id","transform":"identity"}]}},{"action":"set-default-spec","spec-id":-1}]`,
		`[{"action":"remove-partition-specs","spec-ids":[0]}]`,
	} {
		if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", commit(t, a.id, `[]`, updates)); err != nil {
			t.Fatal(err)
		}
	}
	_, err := c.CommitTable(t.Context(), ledger.Change{}, "", asking(a.onto(empty, 2)))
	wantKind(t, err, ledger.KindCommitFailed)
}

// An append is rebased if its files are in an earlier location of the table, or in the table's metadata directory. It is not rebased
// if its files are in a directory of another table.
func TestFoldersOfRebasedAppends(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	a, other := s.appendable(c, 2, "t"), s.appendable(c, 2, "other")
	empty := a.seen(c)
	a.append(c, empty, 1)
	move := fmt.Sprintf(`[{"action":"set-location","location":"%s/moved"},{"action":"set-properties","updates":{"write.metadata.path":"%[1]s/apart/metadata"}}]`, s.root)
	if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", commit(t, a.id, `[]`, move)); err != nil {
		t.Fatal(err)
	}
	apart, foreign := empty, empty
	apart.Location, foreign.Location = s.root+"/apart", other.seen(c).Location
	a.append(s.node(), empty, 2)
	a.append(s.node(), apart, 3)
	_, err := c.CommitTable(t.Context(), ledger.Change{}, "", a.onto(foreign, 4))
	wantKind(t, err, ledger.KindCommitFailed)
	a.check(c, 1, 2, 3)
}
