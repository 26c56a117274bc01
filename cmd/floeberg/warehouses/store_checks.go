package warehouses

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/backoff"
)

// storeChecksWait is how long "warehouse create" waits for the nodes' own checks of the store.
const storeChecksWait = 5 * time.Second

// storeWarnings waits for the nodes' checks of a new warehouse's store, and returns a warning for each node that has not passed its check.
func storeWarnings(ctx context.Context, c *client.Client, warehouse string) []string {
	status, err := awaitStoreChecks(ctx, c, warehouse)
	if err != nil {
		return []string{fmt.Sprintf("the warehouse was created, but it is unknown whether all nodes can use its store; run floeberg cluster status: %v", err)}
	}
	var warnings []string
	for _, node := range slices.Sorted(maps.Keys(status.Problems)) {
		warnings = append(warnings, fmt.Sprintf("node %s can't use the store, and leaves the load balancer's rotation while another node can; "+
			"check its DNS, firewall and credentials, or drop the warehouse: %s", node, status.Problems[node]))
	}
	const ifItFails = "if it can't use the store, it leaves the load balancer's rotation: run floeberg cluster status later"
	for _, node := range status.Checking {
		warnings = append(warnings, fmt.Sprintf("node %s has not finished its test of the store after %s; %s", node, storeChecksWait, ifItFails))
	}
	for _, node := range status.Unknown {
		warnings = append(warnings, fmt.Sprintf("node %s does not respond; %s", node, ifItFails))
	}
	return warnings
}

// awaitStoreChecks returns the status of a warehouse as soon as no node is checking its store, or after storeChecksWait.
func awaitStoreChecks(ctx context.Context, c *client.Client, warehouse string) (*management.WarehouseStatus, error) {
	deadline := time.Now().Add(storeChecksWait)
	pauses := backoff.Pauses{First: 5 * time.Millisecond, Longest: 250 * time.Millisecond}
	for {
		status, err := client.Call(ctx, c, management.OpShowWarehouseStatus.In(warehouse))
		if err != nil {
			return nil, err
		}
		if len(status.Checking) == 0 || time.Now().After(deadline) {
			return status, nil
		}
		if !pauses.Wait(ctx) {
			return nil, ctx.Err()
		}
	}
}
