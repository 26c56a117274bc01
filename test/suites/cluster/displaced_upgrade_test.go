//go:build long_upgrades

package cluster_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestAddressesOfFileAccessDuringAnUpgrade loads a table from a node of each release, and signs and renews at the other one too.
func TestAddressesOfFileAccessDuringAnUpgrade(t *testing.T) {
	t.Parallel()
	s, store := startLake(t, cluster.Options{Binary: cluster.LastRelease.MustBinary(t)})
	if err := s.Nodes[0].Term(await.Timeout); err != nil {
		t.Fatal(err)
	}
	s.Nodes[0].Binary = ""
	if err := s.Nodes[0].Start(); err != nil {
		t.Fatal(err)
	}
	awaitCluster(t, s)
	upgraded, older := s.At(0), s.At(1)
	ns := must.Namespace(t, older)
	name, table := must.Table(t, older, ns)

	// requestsFrom returns the requests of a client that has loaded the table from a node.
	requestsFrom := func(c *client.Client, method string) []client.Request {
		var loaded struct {
			Config  map[string]string
			Signing struct{ Properties map[string]string } `json:"remote-signing-config"`
		}
		for _, way := range []string{"vended-credentials", "remote-signing"} {
			load := client.Request{Method: http.MethodGet, Path: c.TablePath(ns, name), Header: http.Header{"X-Iceberg-Access-Delegation": {way}}}
			if err := must.Do(t, c, http.StatusOK, load).Decode(&loaded); err != nil {
				t.Fatal(err)
			}
		}
		body := client.Object{
			"region": store.Region, "method": method, "headers": client.Object{}, "properties": loaded.Signing.Properties,
			"uri": store.Endpoint + strings.TrimPrefix(table.Metadata.Location, "s3:/") + "/data/rows.parquet",
		}
		return []client.Request{
			client.Get("/" + loaded.Config["client.refresh-credentials-endpoint"]),
			{Method: http.MethodPost, Path: "/" + loaded.Config["s3.signer.endpoint"], Body: body},
		}
	}
	for _, loader := range []*client.Client{upgraded, older} {
		for _, request := range requestsFrom(loader, http.MethodPut) {
			must.Do(t, upgraded, http.StatusOK, request)
			must.Do(t, older, http.StatusOK, request)
		}
	}

	reads := slices.Concat(requestsFrom(upgraded, http.MethodGet), requestsFrom(older, http.MethodGet))
	must.Do(t, older, http.StatusNoContent, client.Request{Method: http.MethodPost, Path: "/v1/default/tables/rename", Body: client.Object{
		"source": client.Object{"namespace": []string{ns}, "name": name}, "destination": client.Object{"namespace": []string{ns}, "name": "renamed"},
	}})
	for _, request := range reads {
		must.Do(t, upgraded, http.StatusOK, request)
		must.Do(t, older, http.StatusOK, request)
	}
}
