//go:build integration

package cluster_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// policyChangesEnv sets how many policies TestPoliciesHoldAtOnce changes.
const policyChangesEnv = "FLOEBERG_TEST_POLICY_CHANGES"

func policyChanges(t *testing.T) int {
	t.Helper()
	text := os.Getenv(policyChangesEnv)
	if text == "" {
		return 40
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s: expected a number of changes, not %q", policyChangesEnv, text)
	}
	return n
}

const (
	adminsMay = `permit (principal in Floeberg::Group::"admin", action, resource);
`
	teamMay = adminsMay + `permit (
	principal in Floeberg::Group::"team",
	action in [Floeberg::Action::"Read", Floeberg::Action::"Write"],
	resource in Floeberg::Warehouse::"default"
);
`
	teamMayNot = `forbid (principal in Floeberg::Group::"team", action, resource);
`
)

// policyStep is a policy change, and whether the team has access afterwards.
type policyStep struct {
	warehouse, text string
	may             bool
}

// policySteps remove and restore the team's access in every possible way. They add and remove a cluster-wide permit policy, a cluster-wide
// forbid policy, and a forbid policy of the warehouse.
var policySteps = []policyStep{
	{"", teamMay, true}, {"", adminsMay, false}, {"", teamMay, true}, {"", teamMay + teamMayNot, false}, {"", teamMay, true},
	{"default", teamMayNot, false}, {"default", "", true}, {"default", teamMayNot, false}, {"", adminsMay, false}, {"default", "", false},
}

// TestPoliciesHoldAtOnce changes policies, each time through a different node. After each change, a member of a team immediately sends reads
// and writes to all nodes. Meanwhile other clients write through all nodes, and the leader is killed now and then. After a policy change is
// acknowledged, no node may authorize a request with an old policy.
func TestPoliciesHoldAtOnce(t *testing.T) {
	t.Parallel()
	total := policyChanges(t)
	c := start(t, cluster.Options{})
	ns := must.Namespace(t, c.Client())
	name, _ := must.Table(t, c.Client(), ns)
	ctx, cancel := context.WithCancel(t.Context())
	var others sync.WaitGroup
	load := underLoad(ctx, t, c, ns, &others)
	var next atomic.Int64
	others.Go(func() { leadersDie(ctx, t, c, &next, total) })
	r := revoker{t: t, ns: ns, table: name}
	for i := range c.Nodes {
		r.nodes = append(r.nodes, c.At(i))
	}
	began := time.Now()
	_, secret, err := r.make(0, "team")
	for n := 1; n <= total && err == nil; n++ {
		next.Store(int64(n))
		err = r.changePolicies(n, secret)
	}
	took := time.Since(began)
	cancel()
	others.Wait()
	if err != nil {
		t.Error(err)
	}
	t.Logf("policies changed %d times in %s, while %d other changes were made", total, took.Round(time.Millisecond), load.Load())
}

// changePolicies makes change n and checks its effect.
func (r revoker) changePolicies(n int, secret string) error {
	step := policySteps[(n-1)%len(policySteps)]
	by := n % len(r.nodes)
	put := client.Request{Method: http.MethodPut, Path: "/management/v1/policies", Body: client.Object{"text": step.text}}
	if step.warehouse != "" {
		put.Path += "?warehouse=" + step.warehouse
	}
	res, err := r.again(by, cluster.Key, put)
	if err := status(res, err, http.StatusOK); err != nil {
		return fmt.Errorf("change %d of policies: %w", n, err)
	}
	var wg sync.WaitGroup
	var mu sync.Mutex
	var wrong error
	for what, use := range r.uses(n) {
		for i := range r.nodes {
			wg.Go(func() {
				res, err := r.again(i, secret, use)
				if err == nil && denied(res) == step.may {
					err = fmt.Errorf("got %s", res)
				}
				if err != nil {
					mu.Lock()
					defer mu.Unlock()
					wrong = fmt.Errorf("change %d of policies, through node %d, after which the team may: %v; %s through node %d: %w", n, by, step.may, what, i, err)
				}
			})
		}
	}
	wg.Wait()
	return wrong
}

// denied reports whether access was denied: with 403, or with 404 if the user must not know
// that the resource exists.
func denied(res *client.Response) bool {
	return res.Status == http.StatusForbidden || res.Status == http.StatusNotFound && (len(res.Body) == 0 || res.Error().Type == "NoSuchWarehouseException")
}
