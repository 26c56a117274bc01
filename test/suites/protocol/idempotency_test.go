//go:build integration

package protocol_test

import (
	"net/http"
	"testing"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// This file tests bugs that other catalogs had with the Idempotency-Key.

// TestKeyRunsOnce repeats each kind of change with its key on every node. The change must be made once, and every
// response must equal the first.
func TestKeyRunsOnce(t *testing.T) {
	t.Parallel()
	s := shared(t)
	c := s.Client()
	ns := must.Namespace(t, c)
	name, created := must.Table(t, c, ns)
	gone, _ := must.Table(t, c, ns)
	empty := must.Namespace(t, c)
	requirements, updates := created.Append("main", client.NewSnapshotID())
	stage := client.CreateTableRequest(c, ns, "staged")
	stage.Body.(client.Object)["stage-create"] = true
	for what, r := range map[string]client.Request{
		"create a namespace": client.NamespaceRequest(c, map[string]string{"a": "1"}, client.NewName("once")),
		"create a table":     client.CreateTableRequest(c, ns, client.NewName("once")),
		"stage a table":      stage,
		"commit":             client.CommitRequest(c, ns, name, requirements, updates),
		"drop a table":       {Method: http.MethodDelete, Path: c.TablePath(ns, gone)},
		"drop a namespace":   {Method: http.MethodDelete, Path: c.NamespacePath(empty)},
		"namespace properties": {Method: http.MethodPost, Path: c.NamespacePath(ns) + "/properties", Body: client.Object{
			"removals": []string{"absent"}, "updates": client.Object{"b": "2"},
		}},
		"a refusal":  client.NamespaceRequest(c, nil, ns),
		"not found":  {Method: http.MethodDelete, Path: c.TablePath(ns, "absent")},
		"a conflict": client.CommitRequest(c, ns, name, []client.Object{client.AssertRef("main", 1)}, []client.Object{client.SetRef("b", 1)}),
	} {
		t.Run(what, func(t *testing.T) {
			r.Key = uuid.NewString()
			first := must.Send(t, s.At(0), r)
			for i := range 2 * len(s.Nodes) {
				again := must.Send(t, s.At(i%len(s.Nodes)), r)
				if again.Status != first.Status || !first.SameBody(again) {
					t.Fatalf("first %s\nagain %s", first, again)
				}
			}
		})
	}
	if n := len(must.Load(t, c, ns, name).Metadata.Snapshots); n != 1 {
		t.Errorf("one append under one key made %d snapshots", n)
	}
}

// TestKeyAtOnce sends one change with one key many times at once to all nodes. It must be made once, and all responses
// must be equal.
func TestKeyAtOnce(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	for range 5 {
		r := client.CreateTableRequest(c, ns, client.NewName("once"))
		r.Key = uuid.NewString()
		if statuses := together(t, 12, func(int) client.Request { return r }, c); statuses[http.StatusOK] != 12 {
			t.Fatalf("want twelve 200, got %v", statuses)
		}
	}
}

// TestKeyOfSomethingElse reuses an Idempotency-Key for another endpoint, another table or another body. Each of these requests must be refused
// with 422.
func TestKeyOfSomethingElse(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	one, _ := must.Table(t, c, ns)
	other, _ := must.Table(t, c, ns)
	r := client.CommitRequest(c, ns, one, nil, []client.Object{client.SetProperty("a", "1")})
	r.Key = uuid.NewString()
	must.Do(t, c, http.StatusOK, r)
	elsewhere := []client.Request{
		client.CommitRequest(c, ns, other, nil, []client.Object{client.SetProperty("a", "1")}),
		client.CommitRequest(c, ns, one, nil, []client.Object{client.SetProperty("a", "2")}),
		client.NamespaceRequest(c, nil, client.NewName("other")),
		{Method: http.MethodDelete, Path: c.TablePath(ns, one)},
	}
	for _, e := range elsewhere {
		e.Key = r.Key
		if res := must.Do(t, c, http.StatusUnprocessableEntity, e); res.Error().Code != http.StatusUnprocessableEntity {
			t.Errorf("no Iceberg error body: %s", res)
		}
	}
	must.Do(t, c, http.StatusOK, r)
	if got := must.Load(t, c, ns, other).Metadata.Properties["a"]; got != "" {
		t.Errorf("the other table was changed: %q", got)
	}
}

// TestKeysAsTheyCome checks which values of the Idempotency-Key header are accepted, and which are refused.
func TestKeysAsTheyCome(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	send := func(keys ...string) *client.Response {
		r := client.NamespaceRequest(c, nil, client.NewName("key"))
		r.Key = client.NoKey
		r.Header = http.Header{"Idempotency-Key": keys}
		return must.Send(t, c, r)
	}
	v1, v7 := uuid.Must(uuid.NewUUID()).String(), uuid.Must(uuid.NewV7()).String()
	for _, test := range []struct {
		what   string
		keys   []string
		status int
	}{
		{"none", nil, 200},
		{"empty", []string{""}, 200},
		{"version 4", []string{uuid.NewString()}, 200},
		{"version 7", []string{v7}, 200},
		{"version 1", []string{v1}, 200},
		{"two", []string{uuid.NewString(), uuid.NewString()}, 400},
		{"not a UUID", []string{"tuesday"}, 400},
		{"not ASCII", []string{"\xff\xfe"}, 400},
	} {
		res := send(test.keys...)
		if res.Status != test.status {
			t.Errorf("%s: want %d, got %s", test.what, test.status, res)
		}
	}
	var config map[string]any
	if err := must.Do(t, c, http.StatusOK, client.Get("/v1/config")).Decode(&config); err != nil {
		t.Fatal(err)
	}
	if lifetime, _ := config["idempotency-key-lifetime"].(string); lifetime == "" {
		t.Errorf("no idempotency-key-lifetime at the top level of %v", config)
	}
}
