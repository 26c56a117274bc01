package apply

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// exporter collects the lines of each section.
type exporter struct {
	live
	out    *cli.Printer
	places []place
	lines  map[string][]string
}

// export prints the cluster's state as a TOML file. If any read fails, it prints no part of that file.
func export(ctx context.Context, r *cli.Remote) error {
	e := &exporter{live: live{client: r.Client, cache: map[string]any{}}, out: r.Printer, lines: map[string][]string{}}
	e.addPolicies(ctx, place{kind: kindCluster})
	if e.err != nil {
		return e.err
	}
	e.checkSeesWarehouses(ctx)
	all, err := cli.AllItems(ctx, r.Client, management.OpListWarehouses, func(page *management.WarehouseList) []management.Warehouse { return page.Warehouses })
	e.fail(err)
	for i := 0; i < len(all) && e.err == nil; i++ {
		on := place{kindWarehouse, all[i].Name, nil}
		e.addSettings(on, &all[i])
		namespaces := e.addNamespaces(ctx, &all[i])
		e.addAccess(ctx, on)
		e.addPolicies(ctx, on)
		e.checkSeesContents(ctx, on, namespaces)
	}
	var text strings.Builder
	for _, on := range slices.SortedFunc(slices.Values(e.places), place.compare) {
		if on.kind == kindNamespace && !e.exists(ctx, on) {
			e.add(on, "dropped = true")
		}
		text.WriteString(strings.Join(e.lines[on.String()], "\n") + "\n\n")
	}
	if e.err != nil {
		return e.err
	}
	text.WriteString("[end]\n")
	return r.Print(map[string]string{"toml": text.String()}, func(w io.Writer) error {
		_, err := io.WriteString(w, text.String())
		return err
	})
}

func (e *exporter) add(on place, lines ...string) {
	header := on.String()
	if e.lines[header] == nil {
		e.places, e.lines[header] = append(e.places, on), []string{header}
	}
	e.lines[header] = append(e.lines[header], lines...)
}

func (e *exporter) addSettings(on place, wh *management.Warehouse) {
	all := settingsOf(wh)
	maps.DeleteFunc(all, func(key string, v any) bool { return ofStore(key, v) && isEmpty(v) })
	if wh.HostStyle {
		all["path-style"] = false
	}
	// Omit a root that comes from the nodes' configuration, unless another exported setting is specific to this store. Such a setting needs the
	// root in the file: apply skips the setting on a cluster with a different root.
	if wh.FromSettings && !slices.ContainsFunc(sortedKeys(all), func(key string) bool { return ofStore(key, all[key]) && key != "root" }) {
		delete(all, "root")
		e.add(on, "# The root and the store are in the nodes' configuration.")
	}
	for _, key := range sortedKeys(all) {
		if table, _ := all[key].(map[string]string); slices.ContainsFunc(sortedKeys(table), namesSecret) {
			e.out.Warn([]string{fmt.Sprintf("%s: %s is left out, because it may have a secret", on, key)})
			continue
		}
		e.add(on, key+" = "+format(all[key]))
	}
	e.addProperties(on, wh.Properties)
}

func (e *exporter) addProperties(on place, properties map[string]string) {
	e.add(on)
	for _, key := range sortedKeys(properties) {
		if namesSecret(key) {
			e.out.Warn([]string{fmt.Sprintf("%s: the property %q is left out, because it may be a secret", on, key)})
			continue
		}
		e.add(on, "properties."+formatKey(key)+" = "+format(properties[key]))
	}
}

func (e *exporter) addNamespaces(ctx context.Context, wh *management.Warehouse) (namespaces []place) {
	names, err := cli.NamespacesBelow(ctx, e.catalog(wh.Name), nil)
	e.fail(err)
	for _, name := range names {
		namespaces = append(namespaces, place{kindNamespace, wh.Name, name})
	}
	readAhead(ctx, &e.live, namespaces, func(ctx context.Context, l *live, on place) { l.properties(ctx, on) })
	for _, on := range namespaces {
		properties := maps.Clone(e.properties(ctx, on))
		if properties[locationProperty] == storepath.Join(cmp.Or(e.properties(ctx, on.parent())[locationProperty], wh.Root), on.path[len(on.path)-1]) {
			delete(properties, locationProperty)
		} else if below, ok := strings.CutPrefix(properties[locationProperty], wh.Root+"/"); ok {
			properties[locationProperty] = "./" + below
		}
		e.addProperties(on, properties)
	}
	return namespaces
}

// addAccess adds the grants, masks and filters of a warehouse. Each of them gets its own line, to keep diffs small.
func (e *exporter) addAccess(ctx context.Context, warehouse place) {
	lists := map[string][]string{}
	add := func(on place, tenant, key, item string) {
		e.checkTenant(on, tenant, "")
		e.add(on)
		lists[on.String()+key] = append(lists[on.String()+key], item)
	}
	for _, g := range e.grants(ctx, warehouse) {
		if g.Ended {
			e.out.Warn([]string{fmt.Sprintf("%s: the grant %s to %s is left out, because the key has ended; --prune revokes it", placeOf(g.On), g.Level, g.Holder)})
			continue
		}
		add(placeOf(g.On), g.Tenant, g.Level, format(e.portableHolder(ctx, g.Holder)))
	}
	for _, r := range e.restrictions(ctx, warehouse) {
		add(placeOf(r.On), r.Tenant, r.Type+"s", e.ruleOf(ctx, r).toml())
	}
	for _, on := range e.places {
		for _, key := range []string{"own", "write", "read", "masks", "filters"} {
			if items := slices.Sorted(slices.Values(lists[on.String()+key])); len(items) == 1 {
				e.add(on, key+" = ["+items[0]+"]")
			} else if len(items) > 1 {
				e.add(on, key+" = [\n  "+strings.Join(items, ",\n  ")+",\n]")
			}
		}
	}
}

func (e *exporter) addPolicies(ctx context.Context, on place) {
	current := e.policies(ctx, on.warehouse)
	if current == nil {
		e.fail(fmt.Errorf("the export would be partial: you may not see the policies of %s; use an admin's key", on))
		return
	}
	text := current.canonical()
	if text == "" || strings.Contains(text, "'''") || strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }) {
		e.add(on, "policies = "+format(text))
	} else {
		e.add(on, "policies = '''\n"+text+"'''")
	}
}

// checkSeesWarehouses fails if the cluster's policies hide warehouses from the caller. It tests each warehouse that the policies name,
// and the name "*", which represents all other warehouses.
func (e *exporter) checkSeesWarehouses(ctx context.Context) {
	current, names := e.policies(ctx, ""), map[string]bool{"*": true}
	for mention := range current.set.Mentions(current.text) {
		names[cmp.Or(mention.Resource.Warehouse, "*")] = true
	}
	for _, name := range sortedKeys(names) {
		if !e.decide(ctx, cedar.Sets{Cluster: current.set}, authz.ActionShowWarehouse, place{kindWarehouse, name, nil}.resource()).Allowed {
			e.fail(fmt.Errorf("the export would be partial: the policies hide warehouse %s from you; use a key that may see all warehouses", name))
		}
	}
	// A warehouse's own policies can hide it too.
	sets, err := cli.AllItems(ctx, e.client, management.OpListPolicySets, func(page *management.PolicySets) []management.PolicyVersion { return page.Sets })
	e.fail(err)
	for _, set := range sets {
		if set.Warehouse != nil && e.warehouse(ctx, *set.Warehouse) == nil {
			e.fail(fmt.Errorf("the export would be partial: the policies of warehouse %s hide it from you; use a key that they exempt", *set.Warehouse))
		}
	}
}

// checkSeesContents fails if policies hide an object or its grants from the caller. Listings omit hidden entries silently.
func (e *exporter) checkSeesContents(ctx context.Context, warehouse place, namespaces []place) {
	if e.err != nil {
		return
	}
	sets := cedar.Sets{Cluster: e.policies(ctx, "").set, Warehouse: e.policies(ctx, warehouse.warehouse).set}
	if e.policies(ctx, "").canonical() == cedar.DefaultText && sets.Warehouse.Len() == 0 {
		return
	}
	readAhead(ctx, &e.live, namespaces, func(ctx context.Context, l *live, in place) { l.tables(ctx, in) })
	visible := slices.Clone(namespaces)
	for _, namespace := range namespaces {
		visible = append(visible, e.tables(ctx, namespace)...)
	}
	if counts := e.counts(ctx, warehouse.warehouse); len(visible) < counts.Namespaces+counts.Tables+counts.Views {
		e.fail(fmt.Errorf("the export would be partial: %s has namespaces, tables or views that you don't see; "+
			"use a key that no policy restricts, or try again if they were just created", warehouse))
	}
	undecided := slices.DeleteFunc(visible, func(on place) bool {
		d := e.decide(ctx, sets, authz.ActionShowGrants, on.resource())
		return d.Allowed && len(d.Failures) == 0
	})
	readAhead(ctx, &e.live, undecided, func(ctx context.Context, l *live, on place) { l.grants(ctx, on) })
	for _, on := range undecided {
		e.grants(ctx, on) // lets a node decide
	}
}
