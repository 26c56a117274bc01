package settings

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// compareSTSHost reports a breakage if the S3 endpoint moves to a new host while the STS endpoint stays on the old one. A probe
// can't detect this, because the probe succeeds until the old host is retired.
func (i *impact) compareSTSHost() {
	oldHost := hostName(i.running.S3.Endpoint)
	storeMoves := oldHost != "" && hostName(i.next.S3.Endpoint) != oldHost
	if storeMoves && hostName(i.next.S3.STS.Endpoint) == oldHost {
		i.breaks("vended credentials would fail once "+oldHost+" is retired", "s3-sts-endpoint still names that host; set it in the same command")
	}
}

// hostName returns the lowercase host name of a URL, or "" if the URL is invalid.
func hostName(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}

// warehouseRoot is one location of a warehouse.
type warehouseRoot struct {
	record   *state.Warehouse
	location string
}

// rootFailure is a probe that fails with the next configuration.
type rootFailure struct {
	breakage
	// failsAlready is true if the probe also fails with the running configuration.
	failsAlready bool
}

// probeStores tests whether nodes and clients could still write to each warehouse that the change affects.
func (s *Settings) probeStores(ctx context.Context, i *impact) error {
	if !i.changes("s3-", "gcs-", "azure-") {
		return nil
	}
	roots, err := s.concernedRoots(i)
	if err != nil {
		return err
	}
	before, err := s.openStores(i.running)
	if err != nil {
		return err
	}
	defer before.Close()
	after, err := s.openStores(i.next)
	if err != nil {
		return err
	}
	defer after.Close()
	failures, err := parallel.Map(ctx, parallel.AtOnce(samplesAtOnce), roots, func(ctx context.Context, root warehouseRoot) (*rootFailure, error) {
		failure := root.probe(ctx, before, after)
		return failure, ctx.Err()
	})
	if errors.Is(err, context.DeadlineExceeded) {
		i.breaks("commits may fail", "not all warehouses could be checked within %v; check that their stores respond", probeTimeout)
		return nil
	}
	for _, failure := range failures {
		switch {
		case failure == nil:
		case failure.failsAlready: // A broken warehouse must not prevent a new key for the others.
			i.warnings = append(i.warnings, failure.Effect+", with the present settings too")
		default:
			i.breakages = append(i.breakages, failure.breakage)
		}
	}
	return err
}

// concernedRoots returns the warehouse roots that the change may affect. It skips local directories. It also skips warehouses
// with their own credentials, unless s3-ca changes.
func (s *Settings) concernedRoots(i *impact) (roots []warehouseRoot, _ error) {
	v, err := s.opts.Ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	for w, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return nil, err
		}
		hasOwnCredentials := len(w.Record.GetStore().GetCredentials()) > 0
		if hasOwnCredentials && !i.changes("s3-ca") {
			continue
		}
		for _, location := range append([]string{w.Record.GetRoot()}, w.Record.GetAllowedRoots()...) {
			if !strings.HasPrefix(location, "file:") {
				roots = append(roots, warehouseRoot{record: w.Record, location: location})
			}
		}
	}
	return roots, nil
}

// probe tests writes and vended credentials with the next configuration, and returns the first failure, or nil. If a test fails, probe repeats
// it with the running configuration, to see whether the failure is new. Otherwise probe does not use the running configuration, because the
// store that it points to may be gone.
func (r warehouseRoot) probe(ctx context.Context, before, after *warehouse.Stores) *rootFailure {
	if err := after.CheckWrites(ctx, r.record, r.location); err != nil {
		errBefore := before.CheckWrites(ctx, r.record, r.location)
		return r.failure("commits", err, errBefore != nil)
	}
	err := after.CheckVending(ctx, r.record, r.location)
	if err == nil {
		return nil
	}
	errBefore := before.CheckVending(ctx, r.record, r.location)
	vendedBefore := !errors.Is(errBefore, warehouse.ErrNoVending)
	if !vendedBefore && errors.Is(err, warehouse.ErrNoVending) {
		return nil
	}
	return r.failure("vended credentials", err, vendedBefore && errBefore != nil)
}

func (r warehouseRoot) failure(subject string, cause error, failsAlready bool) *rootFailure {
	effect := fmt.Sprintf("%s would fail in warehouse %s at %s", subject, r.record.GetName(), r.location)
	return &rootFailure{breakage: breakage{Effect: effect, Cause: cause.Error()}, failsAlready: failsAlready}
}
