//go:build integration

package protocol_test

import (
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestLocations creates tables with an explicit location. A location inside the warehouse is accepted. A location is refused
// if it is outside the warehouse, or overlaps another table's location.
func TestLocations(t *testing.T) {
	t.Parallel()
	s := shared(t)
	c := s.Client()
	ns := must.Namespace(t, c)
	var info struct{ Properties map[string]string }
	if err := must.Do(t, c, http.StatusOK, client.Get(c.NamespacePath(ns))).Decode(&info); err != nil {
		t.Fatal(err)
	}
	root := info.Properties["location"]
	if root == "" {
		t.Fatal("the namespace has no location")
	}
	outside := "file://" + t.TempDir()
	at := func(location string) client.Request {
		r := client.CreateTableRequest(c, ns, client.NewName("at"))
		r.Body.(client.Object)["location"] = location
		return r
	}
	must.Do(t, c, http.StatusOK, at(root+"/mine-1"))
	must.Do(t, c, http.StatusOK, at(root+"/mine-10"))
	for _, location := range []string{
		root + "/mine-1", root + "/mine-1/", root + "/mine-1/below", root + "//mine-1",
		s.Warehouse(), s.Warehouse() + "/..", s.Warehouse() + "/../elsewhere", s.Warehouse() + "-evil/t",
		outside, "s3://other/t", "relative/t",
	} {
		res := must.Send(t, c, at(location))
		if res.Status < 400 || res.Status > 499 || res.Error().Code != res.Status {
			t.Errorf("a table at %s: want it refused, got %s", location, res)
		}
	}
	name, _ := must.Table(t, c, ns)
	for _, updates := range [][]client.Object{
		{{"action": "set-location", "location": outside}},
		{{"action": "set-location", "location": root + "/mine-10"}},
		{client.SetProperty("write.metadata.path", outside)},
		{client.SetProperty("write.data.path", "s3://other/t")},
	} {
		res := must.Send(t, c, client.CommitRequest(c, ns, name, nil, updates))
		if res.Status < 400 || res.Status > 499 {
			t.Errorf("%v: want it refused, got %s", updates, res)
		}
	}
}
