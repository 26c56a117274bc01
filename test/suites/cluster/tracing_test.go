//go:build long_cluster

package cluster_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/otelcol"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// TestTraceOfACommit sends commits through a follower. Each is one trace, with the spans of both nodes.
func TestTraceOfACommit(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	collector, store := otelcol.Start(t), s3server.Start(t)
	store.CreateBucket(t, "lake")
	s := start(t, cluster.Options{
		Warehouse: "s3://lake/warehouse",
		S3:        &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
		Args:      []string{"--tracing-ratio", "0"},
		Env:       []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + collector.Endpoint},
	})
	follower := s.Follower(t)
	leader, err := s.Leader(patient(t))
	if err != nil {
		t.Fatal(err)
	}
	own, other := s.Nodes[follower].ID, s.Nodes[leader].ID
	c := s.At(follower)
	ns := must.Namespace(t, c)
	name, created := must.Table(t, c, ns)

	requirements, updates := created.Append("main", client.NewSnapshotID())
	for i, test := range []struct {
		commit client.Request
		spans  []string // NODE SPAN < PARENT
	}{
		{client.CommitRequest(c, ns, name, nil, []client.Object{client.SetProperty("floeberg.rebase-appends", "true")}), []string{
			own + " object_store put < POST", own + " consensus < POST", other + " propose < consensus", other + " raft < propose",
		}},
		{client.CommitRequest(c, ns, name, requirements, updates), []string{
			own + " node_call < POST", other + " /cluster/v1/service < node_call",
		}},
	} {
		traceID := fmt.Sprintf("4bf92f3577b34da6a3ce929d0e0e473%d", i)
		test.commit.Header = http.Header{"Traceparent": {"00-" + traceID + "-00f067aa0ba902b7-01"}}
		must.Do(t, c, http.StatusOK, test.commit)
		await.Success(t, "the spans of both nodes", func() error {
			spans := collector.Spans(traceID)
			names := make(map[string]string)
			for _, s := range spans {
				names[s.SpanID], _, _ = strings.Cut(s.Name, " /")
			}
			var got []string
			for _, s := range spans {
				got = append(got, s.Node+" "+s.Name+" < "+names[s.ParentSpanID])
			}
			for _, want := range test.spans {
				if !slices.Contains(got, want) {
					return fmt.Errorf("no %q in %q", want, got)
				}
			}
			return nil
		})
	}
}
