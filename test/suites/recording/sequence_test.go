package recording

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

type object = map[string]any

const (
	protocol = "/v1/default"
	operator = "/management/v1"
	own      = operator + "/warehouses/default"
	day      = 24 * time.Hour
	// upgradeAt is the step before which the cluster has the first command version.
	upgradeAt = 60
)

// sequence draws requests on a few names, so that many meet an object and some are refused.
type sequence struct {
	*node
	t      *testing.T
	seed   uint64
	random *rand.Rand
	// metadata has the metadata files that loads have shown.
	metadata []string
}

func newSequence(t *testing.T, seed uint64) *sequence {
	return &sequence{node: newNode(t), t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 0))}
}

// run returns the recording of each step.
func (s *sequence) run(steps int) (recorded []string) {
	defer uuid.SetRand(nil)
	var choices []func()
	for _, c := range []struct {
		weight int
		do     func()
	}{
		{6, s.changeNamespace}, {8, s.createTable}, {14, s.append}, {5, s.commit}, {2, s.transact}, {3, s.renameOrLabel}, {3, s.dropTable},
		{2, s.register}, {3, s.changeFolders}, {6, s.changeView}, {3, s.undrop}, {4, s.undo}, {4, s.maintain}, {2, s.configure}, {6, s.pass}, {3, s.read},
	} {
		choices = append(choices, slices.Repeat([]func(){c.do}, c.weight)...)
	}
	for step := range steps {
		cryptotest.SetGlobalRandom(s.t, s.seed<<32+uint64(step))
		uuid.SetRand(rand.NewChaCha8([32]byte{byte(s.seed), byte(step), byte(step >> 8)})) // the store draws from the other stream
		if step == upgradeAt {
			s.RaiseVersion(s.t)
		}
		s.note("== step %d", step)
		pick(s, choices...)()
		recorded = append(recorded, s.take())
	}
	return recorded
}

func pick[T any](s *sequence, choices ...T) T { return choices[s.random.IntN(len(choices))] }

func (s *sequence) oneIn(n int) bool { return s.random.IntN(n) == 0 }

// name is that of a table or a view.
type name struct {
	Namespace []string `json:"namespace"`
	Name      string   `json:"name"`
}

func (s *sequence) namespace() []string {
	return pick(s, []string{"a"}, []string{"a"}, []string{"a"}, []string{"a", "b"}, []string{"c"})
}

func (s *sequence) table() name { return name{s.namespace(), pick(s, "t", "t", "u", "w")} }
func (s *sequence) view() name  { return name{s.namespace(), pick(s, "v", "v", "w")} }

func (n name) path() []string { return append(slices.Clone(n.Namespace), n.Name) }

func (n name) at(kind string) string { return at(n.Namespace) + "/" + kind + "s/" + n.Name }

func at(namespace []string) string { return "/namespaces/" + strings.Join(namespace, "%1F") }

// send records a request and its answer. It repeats some changes with their Idempotency-Key.
func (s *sequence) send(method, path string, body any) (answer []byte, ok bool) {
	ask := apitest.Ask{Method: method, Path: path, Header: http.Header{}}
	if body != nil {
		ask.Body = string(succeeded(json.Marshal(body)))
	}
	times := 1
	if method != http.MethodGet && s.oneIn(8) {
		ask.Header.Set("Idempotency-Key", fmt.Sprintf("00000000-0000-7000-8000-%012x", s.random.Uint32()))
		times = 2
	}
	for range times {
		s.clock.Add(1000)
		s.note("%s %s %s", method, path, ask.Body)
		w := ask.Of(s.handler)
		synctest.Wait()
		s.note("%d %s", w.Code, w.Body)
		answer, ok = w.Body.Bytes(), w.Code < 300
	}
	return answer, ok
}

// load returns a table, or nil.
func (s *sequence) load(n name) *iceberg.Table {
	w := apitest.Ask{Method: http.MethodGet, Path: protocol + n.at("table")}.Of(s.handler)
	if w.Code != http.StatusOK {
		return nil
	}
	loaded := apitest.Decode[struct {
		Location string          `json:"metadata-location"`
		Metadata json.RawMessage `json:"metadata"`
	}](s.t, w)
	s.metadata = append(s.metadata, loaded.Location)
	return succeeded(iceberg.ParseTable(loaded.Metadata))
}

func (s *sequence) parts() string {
	return pick(s, "all", "all", "all", "off", "expire,orphans", "compact", "nonsense")
}

func (s *sequence) changeNamespace() {
	switch namespace := s.namespace(); s.random.IntN(4) {
	case 0:
		s.send("DELETE", protocol+at(namespace), nil)
	case 1:
		s.send("POST", protocol+at(namespace)+"/properties", pick(s, object{"updates": object{"floeberg.maintenance": s.parts()}}, object{"removals": []string{"floeberg.maintenance"}}))
	default:
		s.send("POST", protocol+"/namespaces", object{"namespace": namespace})
	}
}

func (s *sequence) folder() string { return s.root + pick(s, "/x", "/y", "/y/z", "/a", "/p", "/q") }

func (s *sequence) createTable() {
	n := s.table()
	properties := object{"format-version": pick(s, "2", "3"), "floeberg.rebase-appends": pick(s, "true", "false"), "commit.manifest.min-count-to-merge": "3"}
	body := object{"name": n.Name, "schema": json.RawMessage(schema), "properties": properties, "stage-create": s.oneIn(10)}
	if s.oneIn(4) {
		body["location"] = s.folder()
	}
	if s.oneIn(4) {
		properties["write.data.path"] = s.folder()
	}
	s.send("POST", protocol+at(n.Namespace)+"/tables", body)
}

// append makes some appends. One more may come late: after the others, or after maintenance.
func (s *sequence) append() {
	n := s.table()
	t := s.load(n)
	if t == nil {
		return
	}
	late, how := s.appendTo(t), "an append"
	if s.oneIn(4) {
		how = "around maintenance"
		s.send("POST", own+n.at("table")+"/maintain", object{"only": []string{"compact", "manifests"}})
		s.work()
	} else {
		for range s.random.IntN(4) {
			s.send("POST", protocol+n.at("table"), s.appendTo(s.load(n)))
		}
	}
	before, _ := t.CurrentSnapshotID()
	head, _ := s.load(n).CurrentSnapshotID()
	if _, ok := s.send("POST", protocol+n.at("table"), late); ok && head != before {
		s.note("rebased %s", how)
	}
}

func setting(property, value string) object {
	return object{"requirements": []object{}, "updates": []object{{"action": "set-properties", "updates": object{property: value}}}}
}

func (s *sequence) commit() {
	s.send("POST", protocol+s.table().at("table"), pick(s,
		setting("floeberg.maintenance", s.parts()), setting("gc.enabled", pick(s, "true", "true", "false")),
		setting("history.expire.max-snapshot-age-ms", "1000"), setting("history.expire.min-snapshots-to-keep", "1"),
		setting("write.metadata.previous-versions-max", "2"), setting("write.metadata.delete-after-commit.enabled", "true"),
		setting("write.metadata.compression-codec", pick(s, "gzip", "none")),
	))
}

func (s *sequence) transact() {
	var changes []object
	for range 2 {
		change := setting("counter", fmt.Sprint(s.random.IntN(9)))
		change["identifier"] = s.table()
		changes = append(changes, change)
	}
	s.withOneUUID(func() {
		s.send("POST", protocol+"/transactions/commit", object{"table-changes": changes})
	})
}

func (s *sequence) renameOrLabel() {
	n := s.table()
	if s.oneIn(3) {
		query := url.Values{"namespace": {strings.Join(n.Namespace, "\x1f")}, "table": {n.Name}}
		s.send("PATCH", operator+"/labels?"+query.Encode(), object{"labels": object{"team": pick(s, "red", "blue")}})
		return
	}
	s.send("POST", protocol+"/tables/rename", object{"source": n, "destination": s.table()})
}

func (s *sequence) dropTable() {
	switch n := s.table(); s.random.IntN(6) {
	case 0:
		s.send("POST", own+"/purge", object{"path": n.path()})
	case 1:
		s.load(n)
		s.send("POST", protocol+n.at("table")+"/unregister", nil)
	default:
		s.send("DELETE", protocol+n.at("table")+pick(s, "", "?purgeRequested=true"), nil)
	}
}

func (s *sequence) register() {
	n := s.table()
	if len(s.metadata) == 0 || s.oneIn(4) {
		s.send("POST", own+n.at("table")+"/rebuild", nil)
		return
	}
	file := pick(s, s.metadata[max(0, len(s.metadata)-8):]...)
	s.send("POST", protocol+at(n.Namespace)+"/register", object{"name": n.Name, "metadata-location": file, "overwrite": s.oneIn(2)})
}

func (s *sequence) changeFolders() {
	switch n := s.table(); s.random.IntN(4) {
	case 0:
		s.send("POST", protocol+n.at("table"), object{"requirements": []object{}, "updates": []object{{"action": "set-location", "location": s.folder()}}})
	case 1:
		s.send("POST", protocol+n.at("table"), setting(pick(s, "write.data.path", "write.metadata.path"), s.folder()))
	default:
		var list management.Folders
		if answer, ok := s.send("GET", own+n.at("table")+"/folders", nil); ok && json.Unmarshal(answer, &list) == nil {
			s.send("DELETE", own+n.at("table")+"/folders?location="+pick(s, list.Folders...).Location, nil)
		}
	}
}

func (s *sequence) changeView() {
	n := s.view()
	version := object{
		"version-id": 1, "timestamp-ms": s.NowMs(), "schema-id": 0, "summary": object{}, "default-namespace": []string{},
		"representations": []object{{"type": "sql", "sql": "select 1", "dialect": "spark"}},
	}
	switch s.random.IntN(5) {
	case 0:
		s.send("DELETE", protocol+n.at("view"), nil)
	case 1:
		s.send("POST", protocol+"/views/rename", object{"source": n, "destination": s.view()})
	case 2:
		s.send("POST", protocol+n.at("view"), setting("comment", fmt.Sprint(s.random.IntN(9))))
	default:
		s.send("POST", protocol+at(n.Namespace)+"/views", object{"name": n.Name, "schema": json.RawMessage(schema), "view-version": version, "properties": object{}})
	}
}

func (s *sequence) undrop() {
	var list management.DroppedList
	answer, _ := s.send("GET", own+"/dropped?kind="+pick(s, "table", "table", "view", "namespace"), nil)
	if json.Unmarshal(answer, &list) != nil || len(list.Dropped) == 0 {
		return
	}
	d := pick(s, list.Dropped...)
	s.send("POST", own+"/undrop", object{"kind": d.Kind, "path": d.Path, "id": d.ID, "force": s.oneIn(4)})
}

func (s *sequence) undo() {
	var history management.History
	if answer, ok := s.send("GET", operator+"/history", nil); !ok || json.Unmarshal(answer, &history) != nil {
		return
	}
	path, to := pick(s, s.namespace(), s.table().path()), fmt.Sprint("r", history.NewestRevision-s.random.Uint64N(min(30, history.NewestRevision)))
	s.send("GET", own+"/undo?"+url.Values{"path": {strings.Join(path, "\x1f")}, "to": {to}}.Encode(), nil)
	s.withOneUUID(func() {
		s.send("POST", own+"/undo", object{"path": path, "to": to, "unchanged_since": history.NewestRevision, "partial": s.oneIn(2)})
	})
}

func (s *sequence) maintain() {
	n := s.table()
	if t := s.load(n); t != nil && s.oneIn(2) {
		writeFile(fmt.Sprintf("%s/data/orphan-%d.parquet", t.Location(), s.random.Uint32()), []byte("rows"))
	}
	var task management.Task
	answer, ok := s.send("POST", own+n.at("table")+"/maintain", object{"dry_run": s.oneIn(5), "force": s.oneIn(4), "adopt": s.oneIn(4)})
	if ok && json.Unmarshal(answer, &task) == nil {
		s.work()
		s.send("GET", own+n.at("table")+"/maintain/"+task.ID, nil)
	}
}

func (s *sequence) configure() {
	switch s.random.IntN(8) {
	case 0:
		s.send("POST", operator+"/history/forget", object{"before": "1d"})
	case 1:
		s.send("PATCH", operator+"/history", object{"max_age_seconds": pick(s, 3*day, 7*day).Seconds()})
	case 2, 3, 4:
		s.setWarehouse(&state.Warehouse{Maintenance: pick(s, "", "all", "all"), PurgeDelayMs: pick(s, 0, uint64(day.Milliseconds()))})
	default:
		s.send("PATCH", operator+"/maintenance", pick(s, object{"paused": s.oneIn(2)}, object{"paused": false, "delete_delay_seconds": 3600}, object{"paused": false, "default_delay": true}))
	}
}

func (s *sequence) pass() {
	s.noteFiles()
	s.clock.Add(uint64(pick(s, time.Minute, 2*time.Hour, 2*time.Hour, 2*time.Hour, day, 4*day).Milliseconds()))
	s.work()
}

func (s *sequence) read() {
	s.note("%q", s.warnings(context.Background()))
	s.send("GET", pick(s, operator+"/maintenance", operator+"/tasks", own+s.table().at("table")+"/history", own+s.table().at("table")+"/verify",
		"/v1/default@10m"+s.table().at("table")), nil)
	s.send("POST", protocol+"/events", object{"since-timestamp-ms": s.NowMs() - 20_000})
}
