package rest_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/fsm/state"
)

func TestPastMasksFieldsThatHaveAMaskedNameToday(t *testing.T) {
	t.Parallel()
	text := func(id int, name string) string {
		return fmt.Sprintf(`{"id":%d,"name":%q,"type":"string","required":false}`, id, name)
	}
	fields := func(list ...string) string { return `{"type":"struct","fields":[` + strings.Join(list, ",") + `]}` }
	nested := func(id int, name string, list ...string) string {
		return fmt.Sprintf(`{"id":%d,"name":%q,"required":false,"type":%s}`, id, name, fields(list...))
	}
	mask := func(name string) string { return `@column_mask("{\"` + name + `\":\"replace-with-null\"}")` }
	const filter = `@row_filter("{\"type\":\"eq\",\"term\":\"a\",\"value\":\"EU\"}")`
	then := fields(text(1, "a"), text(2, "b"), nested(3, "s", text(4, "x"), text(5, "y")))
	for name, tc := range map[string]struct {
		restriction, today string
		masked             []int // nil if the request is refused
	}{
		"renamed":           {mask("a"), fields(text(2, "a")), []int{1, 2}},
		"nested":            {mask("s.x"), fields(nested(3, "s", text(5, "x"))), []int{4, 5}},
		"added later":       {mask("a"), fields(text(6, "a")), []int{1}},
		"moved into a mask": {mask("s"), fields(nested(3, "s", text(2, "b"))), nil},
		"filter":            {filter, fields(text(2, "a")), nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, h := restrictedSite(t)
			s.PutPolicies("", `permit (principal in Floeberg::Group::"admin", action, resource);`+
				tc.restriction+` permit (principal in Floeberg::Group::"analyst", action in Floeberg::Action::"Read", resource);`)
			ask{method: "POST", path: tables, body: `{"name":"u","schema":` + then + `}`}.want(t, h, 200)
			load := ask{method: "GET", path: prefixOfNow(t, h, "default") + "/namespaces/a/tables/u", as: "analyst", header: keeps.Clone()}
			load.header.Set("If-None-Match", load.want(t, h, 200).Header().Get("ETag"))
			ask{method: "POST", path: tables + "/u", body: `{"requirements":[],"updates":[{"action":"add-schema","schema":` + tc.today + `},{"action":"set-current-schema","schema-id":-1}]}`}.want(t, h, 200)
			if tc.masked == nil {
				load.want(t, h, 403)
				return
			}
			var want []string
			for _, id := range tc.masked {
				want = append(want, fmt.Sprintf(`{"field-id":%d,"action":"replace-with-null"}`, id))
			}
			if got := restrictionsOf(t, load.want(t, h, 200)); got != `{"required-column-projections":[`+strings.Join(want, ",")+`]}` {
				t.Errorf("told %s, want masks of %v", got, tc.masked)
			}
		})
	}
}

// meanwhile wraps a History. When a request waits for a change, the wrapper calls the function in the field "happen".
type meanwhile struct {
	rest.History
	happen func()
}

func (m meanwhile) AwaitChange(context.Context, uint64) error {
	m.happen()
	return nil
}

func TestWaitingPollEndsWithItsPermissions(t *testing.T) {
	t.Parallel()
	for status, withdraw := range map[int]func(*site){
		401: func(s *site) { s.RevokeKey("reader") },
		404: func(s *site) { s.PutPolicies("", `permit (principal in Floeberg::Group::"admin", action, resource);`) },
	} {
		s := newSite(t)
		other := s.node("n2")
		h := s.node("n1", func(o *nodeOptions) {
			o.History = meanwhile{s.Catalog().History, func() { withdraw(s); createNamespace(t, other, "later") }}
		})
		ask{method: "POST", path: "/v1/default/events?wait=20s", as: "reader", body: `{}`, header: http.Header{"Floeberg-Consistency": {"stale"}}}.want(t, h, status)
	}
}

func TestNoSignatureReachesAHiddenTableThatWaitsForItsPurge(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, l := withLake(t, s)
	s.put(state.WarehouseKey("lake"), encode(t, &state.Warehouse{Name: "lake", Root: l.store.Root, PurgeDelayMs: 3_600_000}))
	h := s.node("n1", signs)
	ask{method: "DELETE", path: "/v1/lake/namespaces/a/tables/t?purgeRequested=true"}.want(t, h, 204)
	s.PutPolicies("", `permit (principal, action, resource);
		forbid (principal in Floeberg::Group::"writer", action == Floeberg::Action::"LoadTable", resource == Floeberg::Table::"lake/a/t");`)
	for _, properties := range []string{`"location":"s3://lake/wh/a/t"`, `"location":"s3://lake/wh/a/new","folders":"s3://lake/wh/a/t/data"`} {
		staged := ask{method: "POST", path: "/v1/lake/namespaces/a/tables/new/sign", body: signBody("GET", signFiles+"data/a", `,"properties":{`+properties+`}`)}
		staged.want(t, h, 200)
		staged.as = "writer"
		staged.want(t, h, 403)
	}
}
