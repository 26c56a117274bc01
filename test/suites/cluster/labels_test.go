//go:build integration

package cluster_test

import (
	"bytes"
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestLabelsHoldAtOnce sets and removes a label through one node after the other. Policies hide a table, or mask a column, depending on the labels.
// No node may authorize a request with the old labels after a change was acknowledged.
func TestLabelsHoldAtOnce(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{Args: []string{"--read-restrictions"}})
	admin := c.Client()
	ns := must.Namespace(t, admin)
	name, _ := must.Table(t, admin, ns)
	must.Do(t, admin, http.StatusOK, client.Request{Method: http.MethodPut, Path: "/management/v1/policies", Body: client.Object{"text": adminsMay + `
		@column_mask("{\"labels\":{\"pii\":\"replace-with-null\"}}")
		permit (principal in Floeberg::Group::"team", action in Floeberg::Action::"Read", resource);
		forbid (principal in Floeberg::Group::"team", action, resource) when { resource has labels && resource.labels.contains("secret=yes") };`}})
	var made struct{ Key string }
	key := client.Request{Method: http.MethodPost, Path: "/management/v1/keys", Body: client.Object{"name": "team", "groups": []string{"team"}}}
	if err := must.Do(t, admin, http.StatusOK, key).Decode(&made); err != nil {
		t.Fatal(err)
	}
	label := client.Request{Method: http.MethodPatch, Path: "/management/v1/labels?namespace=" + ns + "&table=" + name, Body: client.Object{"labels": client.Object{"a": "b"}}}
	await.Success(t, "the command version of labels", func() error {
		return status(must.Send(t, admin, label), nil, http.StatusNoContent)
	})
	capable := http.Header{"X-Iceberg-Client-Capabilities": {"read-restrictions"}}
	for n := range 40 {
		var secret, pii any
		hidden, masked := n%2 == 0, n%4 == 1
		if hidden {
			secret = "yes"
		}
		if masked {
			pii = ""
		}
		label.Body = client.Object{"labels": client.Object{"secret": secret}, "fields": []client.Object{{"field_id": 1, "labels": client.Object{"pii": pii}}}}
		must.Do(t, c.At(n%len(c.Nodes)), http.StatusNoContent, label)
		for i := range c.Nodes {
			team := c.At(i).With(func(o *client.Options) { o.Token = made.Key })
			listed := bytes.Contains(must.Do(t, team, http.StatusOK, client.Get(team.NamespacePath(ns)+"/tables")).Body, []byte(name))
			want := http.StatusOK
			if hidden {
				want = http.StatusNotFound
			}
			body := must.Do(t, team, want, client.Request{Method: http.MethodGet, Path: team.TablePath(ns, name), Header: capable}).Body
			if listed == hidden || bytes.Contains(body, []byte(`"required-column-projections":[{"field-id":1,`)) != masked {
				t.Fatalf("change %d, node %d: listed %v, %s", n, i, listed, body)
			}
		}
	}
	if err := c.Verify(patient(t)); err != nil {
		t.Error(err)
	}
}
