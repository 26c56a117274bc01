package warehouse_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/warehouse"
)

// A warehouse reports the access that its store can really provide, even if its delegation mode requests a different kind.
func TestClientAccess(t *testing.T) {
	t.Parallel()
	y, s3 := newYard(t), newFakeS3(t, "key")
	s3.sts = "limits"
	for name, tc := range map[string]struct {
		sts     bool
		clients warehouse.Clients
		want    warehouse.ClientAccess
		note    string
	}{
		"plain":       {want: warehouse.AccessNone, note: "no STS is configured"},
		"signing":     {clients: warehouse.Clients{Delegation: warehouse.DelegateSigning}, want: warehouse.AccessSigned},
		"shared":      {clients: warehouse.Clients{ShareCredentials: true}, want: warehouse.AccessShared, note: "all files"},
		"sts":         {sts: true, want: warehouse.AccessTemporary},
		"sts-signing": {sts: true, clients: warehouse.Clients{Delegation: warehouse.DelegateSigning}, want: warehouse.AccessSigned, note: "ask for credentials"},
		"sts-none":    {sts: true, clients: warehouse.Clients{Delegation: warehouse.DelegateNothing}, want: warehouse.AccessNone, note: "only if they ask"},
	} {
		q := s3.bucket(name, "key")
		if q.Clients = tc.clients; tc.sts {
			q.STS.Endpoint = s3.URL
		}
		y.create(q)
		if got, note := y.ClientAccess(t.Context(), &warehouse.Info{Name: name}); got != tc.want || !strings.Contains(note, tc.note) || (note == "") != (tc.note == "") {
			t.Errorf("%s: %s, %q; want %s, %q", name, got, note, tc.want, tc.note)
		}
	}
}

func TestRootsAsPaths(t *testing.T) {
	t.Parallel()
	y := newYard(t)
	path := strings.TrimPrefix(y.site.Made(), "file://")
	made := y.create(warehouse.Create{Name: "w", Root: path + "/w/", AllowedRoots: []string{path + "/more"}})
	same(t, "roots", []string{y.site.Made() + "/w", y.site.Made() + "/more"}, append([]string{made.Root}, made.AllowedRoots...))
	_, err := y.Create(t.Context(), by(""), warehouse.Create{Name: "x", Root: path + "/../x"})
	if err == nil || !strings.Contains(err.Error(), `".."`) {
		t.Errorf("a path that leaves the allowed folder: %v", err)
	}
}
