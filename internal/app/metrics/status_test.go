package metrics_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/app/metrics"
	"github.com/floeberg/floeberg/ops"
)

// scrapeTwice returns the gauges of the node "self" at its second scrape. The first scrape triggers the call of read.
// The caller must run in a synctest bubble.
func scrapeTwice(t *testing.T, read func(context.Context) (*management.ClusterStatus, error)) ops.ClusterGauges {
	t.Helper()
	node := &metrics.Node{Status: metrics.NewClusterStatus("self", read)}
	go node.Status.Run(t.Context())
	scrape := node.Sources().Cluster
	scrape()
	synctest.Wait()
	return scrape()
}

func TestProxyGaugesDescribeTheOwnMachine(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		certificate := &management.ServedCertificate{ExpiresAt: time.Now().Add(time.Hour)}
		status := &management.ClusterStatus{
			Proxies: []management.Proxy{
				{Node: "self", HoldsVirtualIP: true, Certificate: certificate, Problems: []string{"one"}},
				{Node: "other", Problems: []string{"one", "two"}},
			},
			VirtualIP: &management.VirtualIP{Holders: []string{"self", "third"}},
		}
		got := scrapeTwice(t, func(context.Context) (*management.ClusterStatus, error) { return status, nil })
		want := ops.Gauges{ops.ProxyProblems: 1, ops.VirtualIPHeld: 1, ops.ProxyCertificateExpiry: 3600, ops.VirtualIPHolders: 2}
		if diff := cmp.Diff(want, got.Proxies); diff != "" {
			t.Errorf("gauges (-want +got):\n%s", diff)
		}
	})
}

func TestUnknownHolderOfTheVirtualIPCounts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		status := &management.ClusterStatus{VirtualIP: &management.VirtualIP{HeldByUnknown: true}}
		got := scrapeTwice(t, func(context.Context) (*management.ClusterStatus, error) { return status, nil })
		if diff := cmp.Diff(ops.Gauges{ops.VirtualIPHolders: 1}, got.Proxies); diff != "" {
			t.Errorf("gauges (-want +got):\n%s", diff)
		}
	})
}

func TestNoProxyGaugesWithoutAStatus(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		got := scrapeTwice(t, func(context.Context) (*management.ClusterStatus, error) { return nil, errors.New("removed") })
		if len(got.Proxies) > 0 {
			t.Errorf("gauges: %v", got.Proxies)
		}
	})
}
