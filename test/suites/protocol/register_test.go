//go:build integration

package protocol_test

import (
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestRegisterUnderAnotherName registers a table's metadata under a different table name. It also checks that a request replaces an existing
// table only if the request sets "overwrite".
func TestRegisterUnderAnotherName(t *testing.T) {
	t.Parallel()
	s := shared(t)
	c := s.Client()
	ns, other := must.Namespace(t, c), must.Namespace(t, c)
	name, first := must.Table(t, c, ns)
	second := must.Append(t, c, ns, name)
	register := func(ns, name, file string, overwrite any) client.Request {
		body := client.Object{"name": name, "metadata-location": file}
		if overwrite != nil {
			body["overwrite"] = overwrite
		}
		return client.Request{Method: http.MethodPost, Path: c.NamespacePath(ns) + "/register", Body: body}
	}
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.TablePath(ns, name)})
	taken := must.TableOf(t, must.Do(t, c, http.StatusOK, register(other, "another name", first.MetadataLocation, nil)))
	if taken.Metadata.UUID != first.Metadata.UUID || taken.MetadataLocation != first.MetadataLocation {
		t.Errorf("registered as %s from %s", taken.Metadata.UUID, taken.MetadataLocation)
	}
	must.Refuse(t, c, http.StatusConflict, "AlreadyExistsException", register(other, "another name", second.MetadataLocation, nil))
	must.Refuse(t, c, http.StatusConflict, "AlreadyExistsException", register(other, "another name", second.MetadataLocation, false))
	over := must.TableOf(t, must.Do(t, c, http.StatusOK, register(other, "another name", second.MetadataLocation, true)))
	for i := range s.Nodes {
		got := must.Load(t, s.At(i), other, "another name")
		if got.MetadataLocation != over.MetadataLocation || got.Metadata.Current() != second.Metadata.Current() {
			t.Errorf("node %d has %s with snapshot %d, want %s with %d", i, got.MetadataLocation, got.Metadata.Current(),
				second.MetadataLocation, second.Metadata.Current())
		}
	}
	after := must.Append(t, c, other, "another name")
	if n := len(after.Metadata.Snapshots); n != 2 {
		t.Errorf("%d snapshots after another append, want 2", n)
	}
}

// TestRegisterWhatIsSomethingElse tries to register table metadata as a view, and view metadata as a table. Both requests must be refused.
func TestRegisterWhatIsSomethingElse(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	name, made := must.Table(t, c, ns)
	var view struct {
		MetadataLocation string `json:"metadata-location"`
	}
	res := must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.NamespacePath(ns) + "/views", Body: viewBody(ns, "v")})
	if err := res.Decode(&view); err != nil {
		t.Fatal(err)
	}
	for path, file := range map[string]string{"/register-view": made.MetadataLocation, "/register": view.MetadataLocation} {
		// If the name is taken, the node reports the conflict without reading the metadata file.
		must.Refuse(t, c, http.StatusConflict, "AlreadyExistsException", client.Request{
			Method: http.MethodPost, Path: c.NamespacePath(ns) + path, Body: client.Object{"name": "x", "metadata-location": file},
		})
	}
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.TablePath(ns, name)})
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.NamespacePath(ns) + "/views/v"})
	for path, file := range map[string]string{"/register-view": made.MetadataLocation, "/register": view.MetadataLocation} {
		res := must.Do(t, c, http.StatusBadRequest, client.Request{
			Method: http.MethodPost, Path: c.NamespacePath(ns) + path,
			Body: client.Object{"name": "x", "metadata-location": file},
		})
		if e := res.Error(); e.Code != http.StatusBadRequest || e.Type == "" || e.Message == "" {
			t.Errorf("%s: no Iceberg error body: %s", path, res)
		}
	}
}
