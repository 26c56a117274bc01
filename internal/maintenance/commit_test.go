package maintenance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// prepareAppend writes a Parquet file with one row, and returns a commit that appends the file to branch. The new
// snapshot's parent is the head of main.
func (l *lake) prepareAppend(branch string) catalog.CommitTable {
	type row struct {
		ID   int64  `parquet:"id,id(1)"`
		Data string `parquet:"data,optional,id(2)"`
	}
	l.lastID++
	_, t := l.load()
	h := manifest.ListHeader{Version: 2, SnapshotID: l.lastID}
	h.SequenceNumber, _ = t.Numbers()
	h.ParentID, _ = t.CurrentSnapshotID()
	var data bytes.Buffer
	l.check(parquet.Write(&data, []row{{l.lastID, "text"}}))
	r := manifest.NewRecord()
	r.Path = l.write(fmt.Sprintf("%s/data/"+byWriter+"%d.parquet", l.location, l.lastID), data.Bytes())
	r.Format, r.Records, r.Size = "PARQUET", 1, int64(data.Len())
	layout, err := manifest.NewLayout(t, t.PartitionSpecs()[0])
	l.check(err)
	w := layout.NewWriter(false, h.SnapshotID, h.SequenceNumber)
	l.check(w.Add(r))
	body, own, err := w.Finish(fmt.Sprintf("%s/metadata/"+byWriter+"%d-m0.avro", l.location, l.lastID))
	l.check(err)
	l.write(own.Path, body)
	var list []manifest.Listed
	parentID := "null"
	if parent, ok := t.Snapshot(h.ParentID); ok {
		body, err := os.ReadFile(path(parent.ManifestList))
		l.check(err)
		list, err = manifest.ReadListed(bytes.NewReader(body))
		l.check(err)
		parentID = fmt.Sprint(parent.ID)
	}
	body, _, err = manifest.ListOf(h, append(slices.DeleteFunc(list, func(m manifest.Listed) bool { return m.Files() == 0 }), own))
	l.check(err)
	req := catalog.CommitTable{Identifier: ident("t")}
	req.Requirements, err = iceberg.ParseRequirements(fmt.Appendf(nil, `[{"type":"assert-ref-snapshot-id","ref":%q,"snapshot-id":%s}]`, branch, parentID))
	l.check(err)
	req.Updates, err = iceberg.ParseUpdates(l.t.Context(), fmt.Appendf(nil, `[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"parent-snapshot-id":%s,
		"sequence-number":%d,"timestamp-ms":%d,"manifest-list":%q,"schema-id":%d,"summary":{"operation":"append"}}},
		{"action":"set-snapshot-ref","ref-name":%q,"type":"branch","snapshot-id":%[1]d}]`, h.SnapshotID, parentID, h.SequenceNumber, l.log.NowMs(),
		l.write(fmt.Sprintf("%s/metadata/snap-"+byWriter+"%d.avro", l.location, l.lastID), body), t.Schema(nil).ID(), branch))
	l.check(err)
	return req
}

func (l *lake) send(req catalog.CommitTable) {
	l.t.Helper()
	_, err := l.cat.CommitTable(l.t.Context(), ledger.Change{}, "", req)
	l.check(err)
}

func (l *lake) appendRows(commits int) {
	for range commits {
		l.send(l.prepareAppend("main"))
	}
}

func (l *lake) setRef(name, kind string, snapshot int64) {
	l.commit("t", fmt.Sprintf(`[{"action":"set-snapshot-ref","ref-name":%q,"type":%q,"snapshot-id":%d}]`, name, kind, snapshot))
}

// document has the members of the table's metadata that the tests compare.
type document struct {
	Refs map[string]struct {
		SnapshotID int64 `json:"snapshot-id"`
		MinKept    int   `json:"min-snapshots-to-keep"`
	}
	Statistics []struct {
		SnapshotID int64                   `json:"snapshot-id"`
		Blobs      []struct{ Type string } `json:"blob-metadata"`
	}
}

func (l *lake) document() (d document) {
	_, t := l.load()
	l.check(json.Unmarshal(t.Document(), &d))
	return d
}

func (l *lake) head(ref string) int64 { return l.document().Refs[ref].SnapshotID }

func atCommit(c *worker.Call) bool { return c.Op == worker.OpCommit }

const (
	dropColumn = `[{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"id","required":true,"type":"long"}]}},
		{"action":"set-current-schema","schema-id":-1}]`
	restoreColumn = `[{"action":"set-current-schema","schema-id":0}]`
)

// A compaction must not commit if the schema or the name mapping has changed since the planning. For example, if a dropped column is added
// back, the compacted files lack that column.
func TestCompactionNeedsTheSchemaOfItsPlan(t *testing.T) {
	t.Parallel()
	for at, matches := range map[string]func(*worker.Call) bool{"rewriting": atStep("group 1"), "commit": atCommit} {
		for name, change := range map[string]func(*lake){
			"column returns":    func(l *lake) { l.commit("t", restoreColumn) },
			"after an append":   func(l *lake) { l.appendRows(1); l.commit("t", restoreColumn) },
			"new name mapping":  func(l *lake) { l.set("schema.name-mapping.default", `[{"field-id":1,"names":["key"]}]`) },
			"schema id returns": func(l *lake) { l.reuseSchemaID() },
		} {
			t.Run(at+"/"+name, func(t *testing.T) {
				t.Parallel()
				inLake(t, func(t *testing.T, l *lake) {
					l.appendRows(5)
					l.commit("t", dropColumn)
					before := l.files()
					var others []string
					l.once(matches, func() error {
						own := l.files()
						change(l)
						others = slices.DeleteFunc(l.files(), func(f string) bool { return slices.Contains(own, f) })
						return nil
					})
					l.expect(worker.Compact, "no longer that of the plan", "the next run tries again")
					if l.head("main") != l.lastID {
						t.Error("the compaction was committed")
					}
					l.wantFiles(slices.Concat(before, others))
					l.expect(worker.Compact, "compacted")
				})
			})
		}
	}
}

// A column is dropped after the worker has loaded the table. The worker plans without the column. The column is added back before the commit,
// so the compaction must not commit.
func TestCompactionWhileAColumnGoesAndReturns(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.appendRows(5)
		l.once(atStep("planning"), func() error {
			l.commit("t", dropColumn)
			l.once(atCommit, func() error { l.commit("t", restoreColumn); return nil })
			return nil
		})
		l.expect(worker.Compact, "the next run tries again")
		if l.head("main") != l.lastID {
			t.Error("the compaction was committed")
		}
		l.expect(worker.Compact, "compacted")
	})
}

// reuseSchemaID removes the current schema, and then adds a schema that has the same id but includes the dropped
// column.
func (l *lake) reuseSchemaID() {
	l.commit("t", restoreColumn)
	l.commit("t", `[{"action":"remove-schemas","schema-ids":[1]}]`)
	l.commit("t", `[{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"key","required":true,"type":"long"},
		{"id":2,"name":"data","required":false,"type":"string"}]}},{"action":"set-current-schema","schema-id":1}]`)
}

// replaceNode stops the lake's node, and starts a new node. The test can alter that node's replies to its worker.
func (l *lake) replaceNode(change func(*worker.Reply)) {
	l.node.dead.Store(true)
	l.node = &node{name: "b", work: func(ctx context.Context, node worker.Node) error {
		return l.work(ctx, func(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
			reply, err := node(ctx, c)
			if err == nil {
				change(reply)
			}
			return reply, err
		})
	}}
	l.runner = l.start(l.node)
}

// The node does not rely on the worker to compare the schemas. Here each load returns the table version that the worker planned with.
func TestNodeChecksTheSchemaItself(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.appendRows(5)
		l.commit("t", dropColumn)
		var first *worker.Table
		l.replaceNode(func(reply *worker.Reply) {
			if first == nil {
				first = reply.Table
			} else if reply.Table != nil {
				reply.Table = first
			}
		})
		l.once(atStep("group 1"), func() error { l.commit("t", restoreColumn); return nil })
		l.expect(worker.Compact, "the next run tries again")
		l.wantSnapshots(1, 2, 3, 4, 5)
	})
}

// A branch that points to the same snapshot as main moves with main to the compaction's snapshot, so that write-audit-publish can
// continue on the branch. An append in flight is rebased onto the compaction's snapshot.
func TestBranchThatEqualsMainMovesAlong(t *testing.T) {
	t.Parallel()
	for _, part := range []worker.Part{worker.Compact, worker.Manifests} {
		inLake(t, func(t *testing.T, l *lake) {
			l.appendRows(5)
			l.commit("t", `[{"action":"set-snapshot-ref","ref-name":"kept","type":"branch","snapshot-id":5,"min-snapshots-to-keep":3}]`)
			l.setRef("audit", "branch", 5)
			l.setRef("behind", "branch", 4)
			l.setRef("release", "tag", 5)
			late := l.prepareAppend("audit")
			l.expect(part, "done", "ed 5 ")
			main := l.head("main")
			if refs := l.document().Refs; main == 5 || refs["audit"].SnapshotID != main || refs["kept"].SnapshotID != main || refs["kept"].MinKept != 3 ||
				refs["behind"].SnapshotID != 4 || refs["release"].SnapshotID != 5 {
				t.Errorf("the refs are %+v", refs)
			}
			l.send(late)
			_, table := l.load()
			if written, _ := table.Snapshot(l.head("audit")); written.ID != 6 || written.Parent() != main {
				t.Errorf("main has snapshot %d, and the branch %+v", main, written)
			}
		})
	}
}

func TestBranchKeepsADroppedColumn(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.appendRows(5)
		l.setRef("backup", "branch", 5)
		l.commit("t", dropColumn)
		l.expect(worker.Compact, "compact skipped", "--ignore branch-ahead")
		l.contains(l.maintain(ignoring(worker.Compact, "branch-ahead")), "compacted 5")
		if at := l.head("backup"); at != 5 {
			t.Errorf("the branch has moved to snapshot %d, whose files lack the column", at)
		}
	})
}

func TestBranchChangesBeforeTheCommit(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.appendRows(5)
		l.setRef("audit", "branch", 5)
		l.once(atCommit, func() error { l.send(l.prepareAppend("audit")); return nil })
		l.expect(worker.Compact, "compact skipped", `fast-forward to the branch "audit"`)
		l.wantSnapshots(1, 2, 3, 4, 5, 6)

		l.setRef("main", "branch", 6)
		commits := 0
		l.before.Store(new(func(c *worker.Call) error {
			if atCommit(c) { // Publish the branch to main before each attempt, so that the commit needs a rebase.
				commits++
				l.send(l.prepareAppend("audit"))
				l.setRef("main", "branch", l.lastID)
			}
			return nil
		}))
		l.expect(worker.Compact, "compacted 6 data files")
		if commits != 1 || l.head("audit") != l.head("main") || l.head("main") == l.lastID {
			t.Errorf("after %d commits, the refs are %+v", commits, l.document().Refs)
		}
	})
}

// analyze commits a statistics file for the head of main. The file has two blobs: a theta sketch, and a blob of an unknown type.
func (l *lake) analyze() (location string) {
	location = l.write(fmt.Sprintf("%s/metadata/"+byWriter+"%d.stats", l.location, l.lastID), []byte("PFA1"))
	l.commit("t", fmt.Sprintf(`[{"action":"set-statistics","statistics":{"snapshot-id":%d,"statistics-path":%q,"file-size-in-bytes":4,"file-footer-size-in-bytes":4,
		"blob-metadata":[{"type":"apache-datasketches-theta-v1","snapshot-id":%[1]d,"sequence-number":%[1]d,"fields":[1],"properties":{"ndv":"5"}},
		{"type":"index","snapshot-id":%[1]d,"sequence-number":%[1]d,"fields":[1]}]}}]`, l.lastID, location))
	return location
}

// Spark needs the statistics at the snapshot that it reads. Trino also accepts those of an ancestor.
func TestStatisticsSurviveMaintenance(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*lake) (file string){
		"compaction": func(l *lake) string {
			defer l.expect(worker.Compact, "compacted 5")
			return l.analyze()
		},
		"merge": func(l *lake) string {
			defer l.expect(worker.Manifests, "merged 5")
			return l.analyze()
		},
		"rebased compaction": func(l *lake) (file string) {
			l.once(atCommit, func() error { l.appendRows(1); file = l.analyze(); return nil })
			l.expect(worker.Compact, "compacted 5")
			return file
		},
		"appends": func(l *lake) string {
			defer l.appendRows(2)
			return l.analyze()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				l.withoutDelay()
				l.set("history.expire.min-snapshots-to-keep", "1")
				l.appendRows(5)
				file := meanwhile(l)
				if all := l.document().Statistics; name != "appends" && all[len(all)-1].SnapshotID != l.head("main") {
					t.Errorf("main has no statistics: %+v", all)
				}
				l.pass(6 * day)
				l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Expire, worker.Orphans}}), "expire done", "deleted")
				l.wantSnapshots(l.head("main"))
				all := l.document().Statistics
				if len(all) != 1 || all[0].SnapshotID != l.head("main") || len(all[0].Blobs) != 1 || !slices.Contains(l.files(), file) {
					t.Errorf("the statistics are %+v, and the files %v", all, l.files())
				}
			})
		})
	}
}
