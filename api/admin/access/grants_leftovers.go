package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// leftovers describes the access that a holder keeps without its grants and tokens, as far as the caller may see it.
func leftovers(ctx context.Context, c *serve.Call, v *state.View, held *grant.Holdings, warehouses []string) (warnings []string, _ error) {
	add := func(text string, names []string) {
		if len(names) > 0 {
			warnings = append(warnings, text+": "+grant.SomeOf(names))
		}
	}
	holder := held.Aliases[0]
	switch {
	case held.IsPerson():
		warnings = append(warnings, "the user can sign in again until you disable the account at the identity provider")
	case holder.Kind == grant.KindKey:
		warnings = append(warnings, management.KeyKeepsGroups)
	}
	var errKeys error
	if c.May(ctx, authz.ActionListKeys, route.OnCluster(c)) && holder.Kind != grant.KindGroup {
		add("a new sign-in has the access of the user's groups", held.Groups)
		var keys []string
		keys, errKeys = keysCreatedBy(v, c.Principal, held.Aliases)
		add(fmt.Sprintf("API keys that %s created work until floeberg key revoke", holder), keys)
	}
	scopes, errPolicies := policiesNaming(ctx, c, v, held.Aliases, warehouses)
	add(fmt.Sprintf("policies still name %s", holder), scopes)
	views, errViews := viewsRunAs(ctx, c, v, held.Aliases)
	add(fmt.Sprintf("Trino runs views as %s, and they may fail until floeberg view reassign", holder), views)
	rules, errRules := rulesExempting(ctx, c, v, held.Aliases, warehouses)
	add(fmt.Sprintf("masks and filters still exempt %s; create each without that --except, then drop the old one", holder), rules)
	return warnings, errors.Join(errKeys, errPolicies, errViews, errRules)
}

func rulesExempting(ctx context.Context, c *serve.Call, v *state.View, holders []grant.Holder, warehouses []string) (names []string, _ error) {
	for _, warehouse := range warehouses {
		for e, failed := range state.All[state.Rules](v, state.RuleScope{Warehouse: warehouse}.Tree()) {
			scope, err := state.ParseRuleKey(e.Key)
			if err = errors.Join(failed, err); err != nil {
				return names, err
			}
			on, err := grant.Locate(v, authz.RuledOn(scope))
			if err != nil {
				return names, err
			}
			for _, r := range e.Record.GetRules() {
				exempt := slices.ContainsFunc(holders, func(h grant.Holder) bool { return slices.Contains(r.GetExcept(), h.Stored()) })
				if exempt && c.May(ctx, authz.ActionShowGrants, on.Resource) {
					names = append(names, fmt.Sprintf("%s in warehouse %s", authz.Rule{Rule: r, On: on.Resource}, warehouse))
				}
			}
		}
	}
	return names, nil
}

func keysCreatedBy(v *state.View, by authz.Principal, creators []grant.Holder) (names []string, _ error) {
	keys, err := identity.VisibleKeys(v, by)
	for _, key := range keys {
		if identity.IsValid(key, v.TimeMs) && slices.ContainsFunc(creators, func(h grant.Holder) bool { return h.ID == key.GetCreator().GetPrincipal() }) {
			names = append(names, key.GetName())
		}
	}
	return names, err
}

func policiesNaming(ctx context.Context, c *serve.Call, v *state.View, holders []grant.Holder, warehouses []string) (scopes []string, _ error) {
	for _, scope := range append([]string{""}, warehouses...) {
		if !c.May(ctx, authz.ActionShowPolicies, authz.Resource{Kind: authz.KindPolicySet, Warehouse: scope}) {
			continue
		}
		switch names, err := policy.NamesAny(v, scope, holders); {
		case err != nil:
			return scopes, err
		case names && scope == "":
			scopes = append(scopes, "those of the cluster")
		case names:
			scopes = append(scopes, "those of warehouse "+scope)
		}
	}
	return scopes, nil
}

func viewsRunAs(ctx context.Context, c *serve.Call, v *state.View, users []grant.Holder) (names []string, _ error) {
	if users[0].Kind != grant.KindUser {
		return nil, nil
	}
	for e, err := range state.All[state.ViewEntry](v, state.SpaceRange(state.SpaceView)) {
		if err != nil {
			return names, err
		}
		warehouse, namespace, name, errName := state.ViewName(e.Key)
		view, err := iceberg.ParseView(e.Record.GetMetadata())
		if err = errors.Join(errName, err); err != nil {
			return names, err
		}
		owner, _ := view.Property(catalog.ViewOwnerProperty)
		isOwner := func(h grant.Holder) bool {
			return h.ID == authz.TrinoPrefix+owner || strings.HasSuffix(authz.FoldName(h.ID), "#"+authz.FoldName(owner))
		}
		on := authz.Resource{Kind: authz.KindView, Warehouse: warehouse, Namespace: namespace, Name: name}
		if slices.ContainsFunc(users, isOwner) && c.May(ctx, authz.ActionLoadView, on) {
			names = append(names, fmt.Sprintf("%s in warehouse %s", on, warehouse))
		}
	}
	return names, nil
}
