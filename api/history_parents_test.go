package api_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const (
	toFormat3 = `{"action":"upgrade-format-version","format-version":3}`
	upsertsOn = `{"action":"set-properties","updates":{"write.upsert.enabled":"true"}}`
	expire1   = `{"action":"remove-snapshots","snapshot-ids":[1]}`
)

func (l *lake) update(updates string) {
	l.t.Helper()
	l.do(200, "POST", tableAt("n.t"), `{"requirements":[],"updates":[`+updates+`]}`)
}

// addSnapshot commits a snapshot to n.t whose summary has the given JSON members.
func (l *lake) addSnapshot(id int64, summary string) {
	l.t.Helper()
	_, updates := l.load("n.t").Append("main", id)
	snapshot := updates[0]["snapshot"].(client.Object)
	snapshot["summary"], snapshot["first-row-id"], snapshot["added-rows"] = json.RawMessage("{"+summary+"}"), 0, 0
	l.do(200, "POST", tableAt("n.t"), commitOf(updates...))
}

// parents returns the parent of each snapshot of n.t, and 0 for none.
func (l *lake) parents() (ids []int64) {
	l.t.Helper()
	type table struct {
		Metadata struct {
			Snapshots []struct {
				Parent int64 `json:"parent-snapshot-id"`
			}
		}
	}
	for _, s := range apitest.Decode[table](l.t, l.do(200, "GET", tableAt("n.t"), nil)).Metadata.Snapshots {
		ids = append(ids, s.Parent)
	}
	return ids
}

// Iceberg 1.12 commits Flink's deletion vectors only if the oldest remaining ancestor snapshot has no parent id. So in a table with
// upserts, the catalog removes a snapshot's parent id once the parent has expired. All other tables keep the id.
func TestUpsertsForgetExpiredParents(t *testing.T) {
	t.Parallel()
	const appended, upserted = `"operation":"append"`, `"operation":"overwrite","flink.job-id":"j"`
	for name, tc := range map[string]struct {
		second  string
		commits []string
		third   string
		want    []int64
	}{
		"Flink":           {upserted, []string{toFormat3, expire1}, appended, []int64{0, 2}},
		"property":        {appended, []string{toFormat3, upsertsOn, expire1}, appended, []int64{0, 2}},
		"property later":  {appended, []string{toFormat3, expire1, upsertsOn}, appended, []int64{0, 2}},
		"upgrade later":   {upserted, []string{expire1, toFormat3}, appended, []int64{0, 2}},
		"Flink later":     {appended, []string{toFormat3, expire1}, upserted, []int64{0, 2}},
		"nothing expires": {upserted, []string{toFormat3, upsertsOn}, upserted, []int64{0, 1, 2}},
		"format 2":        {upserted, []string{upsertsOn, expire1}, upserted, []int64{1, 2}},
		"Spark":           {`"operation":"overwrite"`, []string{toFormat3, expire1}, appended, []int64{1, 2}},
		"Flink appends":   {appended + `,"flink.job-id":"j"`, []string{toFormat3, expire1}, upserted + `,"replace-partitions":"true"`, []int64{1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLake(t)
			l.create("n.t", "")
			l.addSnapshot(1, appended)
			l.addSnapshot(2, tc.second)
			for _, commit := range tc.commits {
				l.update(commit)
			}
			l.addSnapshot(3, tc.third)
			if got := l.parents(); !slices.Equal(got, tc.want) {
				t.Errorf("the parents are %v, want %v", got, tc.want)
			}
			l.refused(200, `"matches":true`, "GET", ownPath+"/namespaces/n/tables/t/verify", nil)
		})
	}
}

func TestHistoryKeepsASnapshotThatForgetsItsParent(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	l.update(toFormat3 + "," + upsertsOn)
	l.addSnapshot(1, `"operation":"append"`)
	l.addSnapshot(2, `"operation":"append"`)
	at, tag := l.now(), l.do(200, "GET", tableAt("n.t"), nil).Header().Get("ETag")
	l.addSnapshot(3, `"operation":"append"`)
	_, token := l.feed("admin", "default", client.Object{})
	l.update(expire1)
	events, _ := l.feed("admin", "default", client.Object{"continuation-token": token})
	if len(events) != 1 || fmt.Sprint(events[0].Operation["updates"]) != "[map[action:remove-snapshots snapshot-ids:[1]]]" {
		t.Errorf("the feed has %+v", events)
	}
	if w := l.do(200, "GET", tableAt("n.t"), nil); w.Header().Get("ETag") == tag {
		t.Errorf("the ETag is still %s", tag)
	}
	if w := l.do(200, "GET", pathOf("default@"+at, "table", "n.t"), nil); !strings.Contains(w.Body.String(), `"parent-snapshot-id":1,`) {
		t.Errorf("the past has changed: %s", w.Body)
	}
	l.do(200, "POST", ownPath+"/undo", l.undoOf("n.t", at))
	if main := l.load("n.t").Metadata.Refs["main"].SnapshotID; main != 2 || !slices.Equal(l.parents(), []int64{0, 2}) {
		t.Errorf("after the undo, main is at %d and the parents are %v", main, l.parents())
	}
	l.refused(200, `"matches":true`, "GET", ownPath+"/namespaces/n/tables/t/verify", nil)
}
