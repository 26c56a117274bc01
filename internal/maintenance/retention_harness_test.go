package maintenance_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// A lake's time begins at midnight of today, 2000-01-01.
const today, longAgo, microsPerDay = 10957, 5000, 86400e6

// inEvents gives t daily partitions by the column at, whose id is 3.
func inEvents(t *testing.T, test func(*testing.T, *lake)) {
	t.Helper()
	inLake(t, func(t *testing.T, l *lake) {
		l.commit("t", timeColumns("timestamptz", "at", "born"))
		l.partitionBy("day", 3)
		test(t, l)
	})
}

// timeColumns returns the updates that add columns to the first schema, from the id 3 on. "" leaves an id out.
func timeColumns(typ string, names ...string) string {
	fields := []string{`{"id":1,"name":"id","required":true,"type":"long"}`, `{"id":2,"name":"data","required":false,"type":"string"}`}
	for i, name := range names {
		if name != "" {
			fields = append(fields, fmt.Sprintf(`{"id":%d,"name":%q,"required":false,"type":%q}`, 3+i, name, typ))
		}
	}
	return `[{"action":"add-schema","schema":{"type":"struct","fields":[` + strings.Join(fields, ",") + `]}},{"action":"set-current-schema","schema-id":-1}]`
}

func (l *lake) lastSpec() int {
	_, t := l.load()
	return len(t.PartitionSpecs()) - 1
}

func (l *lake) partitionBy(transform string, column int) {
	l.commit("t", fmt.Sprintf(`[{"action":"add-spec","spec":{"spec-id":%d,"fields":[{"source-id":%d,"field-id":%d,"name":"p%[1]d","transform":%[4]q}]}},
		{"action":"set-default-spec","spec-id":-1}]`, l.lastSpec()+1, column, 1000+l.lastSpec(), transform))
}

func ruleUpdates(age, column string) string {
	return fmt.Sprintf(`[{"action":"set-properties","updates":{"floeberg.retain-rows":%q,"floeberg.retain-by":%q}}]`, age, column)
}

func (l *lake) retain(age string) { l.commit("t", ruleUpdates(age, "at")) }

func binaryLong(n int64) string { return string(binary.LittleEndian.AppendUint64(nil, uint64(n))) }

// filesIn returns a data file with one row for each partition value.
func (l *lake) filesIn(partitions ...int64) []*manifest.Record {
	files := l.dataFiles(partitions...)
	for i, n := range partitions {
		value, _ := (&types.Type{Kind: types.KindLong}).ReadValue(binaryLong(n))
		files[i].Partition = []manifest.PartitionValue{{Value: value, Valid: true}}
	}
	return files
}

// request returns a commit that requires main to be as it is now.
func (l *lake) request(updates string) (req catalog.CommitTable) {
	requirements := "[]"
	if head := l.head("main"); head != 0 {
		requirements = fmt.Sprintf(`[{"type":"assert-ref-snapshot-id","ref":"main","snapshot-id":%d}]`, head)
	}
	var err error
	req.Identifier, req.Body = ident("t"), fmt.Appendf(nil, `{"requirements":%s,"updates":%s}`, requirements, updates)
	req.Requirements, err = iceberg.ParseRequirements([]byte(requirements))
	l.check(err)
	req.Updates, err = iceberg.ParseUpdates(l.t.Context(), []byte(updates))
	l.check(err)
	return req
}

func (l *lake) appendFiles(files []*manifest.Record) []*manifest.Record {
	l.commit("t", l.prepareAdd("append", l.lastSpec(), files...))
	return files
}

func (l *lake) appendTo(partitions ...int64) []*manifest.Record {
	return l.appendFiles(l.filesIn(partitions...))
}

func (l *lake) wantRefused(req catalog.CommitTable, kind ledger.Kind, texts ...string) {
	l.t.Helper()
	_, err := l.cat.CommitTable(l.t.Context(), ledger.Change{}, "", req)
	if ledger.KindOf(err) != kind {
		l.t.Fatalf("%s: got %v, want %v", req.Body, err, kind)
	}
	l.contains(err.Error(), texts...)
}

// wantLive compares the data files and delete files of main.
func (l *lake) wantLive(files ...[]*manifest.Record) {
	l.t.Helper()
	var got, want []string
	for _, listed := range l.manifests() {
		m, err := manifest.Read(l.read(listed.Path), &listed.File)
		l.check(err)
		for i := range m.Len() {
			location, _ := m.Text(manifest.Path, i)
			got = append(got, location)
		}
	}
	for _, f := range slices.Concat(files...) {
		want = append(want, f.Path)
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		l.t.Fatalf("main has the %d files %q, want the %d files %q", len(got), got, len(want), want)
	}
}

func (l *lake) confirmRemoval() string {
	return l.maintain(maintenance.Request{Parts: []worker.Part{worker.Retain}, Ignore: []string{string(worker.GuardExpiredRows)}})
}

func (l *lake) retention() *maintenance.Retention {
	status, err := l.schedule.Retention(l.t.Context(), ledger.Read{}, "", ident("t"), nil)
	l.check(err)
	return status
}
