package app

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/floeberg/floeberg/authz/authn/oidc"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/ops"
)

// providerInterval is the time between two tests of an identity provider.
const providerInterval = 15 * time.Second

var kindProviderDown = health.Register(health.Kind{
	Code: "identity-provider-down", Severity: health.Warning, Alert: "FloebergIdentityProviderDown",
	Summary: "A node can't reach an identity provider, so logins may fail",
	Runbook: "troubleshooting.md#an-identity-provider-is-down",
})

func (a *services) watchProviders(tokens *oidc.Tokens) {
	a.tokens = tokens
	a.cleanup.background("checking the identity providers", a.logger, func(ctx context.Context) { tokens.Watch(ctx, providerInterval) })
}

// providerProblems returns a problem for each identity provider that this node can't reach.
func (a *services) providerProblems() []health.Problem {
	if a.tokens == nil {
		return nil
	}
	var out []health.Problem
	reasons := a.tokens.Unreachable()
	for _, issuer := range slices.Sorted(maps.Keys(reasons)) {
		out = append(out, kindProviderDown.Problemf("node %s can't reach the identity provider %s: %.300s", a.config.NodeID, issuer, reasons[issuer]))
	}
	return out
}

// healthGauges returns a function that counts the tables, stores and identity providers with problems.
func (a *services) healthGauges() func() ops.Gauges {
	var tables disk.Gauge[ops.Gauges]
	return func() ops.Gauges {
		out := ops.Gauges{ops.StoresFailing: float64(len(a.monitor.Unreachable())), ops.ProvidersUnreachable: 0}
		if a.tokens != nil {
			out[ops.ProvidersUnreachable] = float64(len(a.tokens.Unreachable()))
		}
		counts, err := tables.Get(time.Second, func() (ops.Gauges, error) {
			damaged, stuck, overdue, err := a.schedule.CountProblems()
			return ops.Gauges{ops.DamagedTables: float64(damaged), ops.MaintenanceStuck: float64(stuck), ops.ErasureOverdue: float64(overdue)}, err
		})
		if err == nil {
			maps.Copy(out, counts)
		}
		return out
	}
}

// keyGauges returns a function that reports the gauges for the expiry of API keys.
func keyGauges(keys *identity.Keys) func() ops.Gauges {
	var expiring disk.Gauge[[]identity.Key]
	return func() ops.Gauges {
		list, err := expiring.Get(time.Second, keys.Expiring)
		if err != nil {
			return nil
		}
		out := ops.Gauges{ops.KeysExpiring: 0, ops.KeyExpiry: math.Inf(1)}
		for _, key := range list {
			out[ops.KeyExpiry] = min(out[ops.KeyExpiry], time.Until(key.Expires).Seconds())
			if key.ExpiresSoon {
				out[ops.KeysExpiring]++
			}
		}
		return out
	}
}
