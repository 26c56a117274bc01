package grant

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// maxRecords limits the grant records of a warehouse, because listing the grants and deleting the warehouse read all these
	// records. There is one record for each pair of holder and resource.
	maxRecords = 100_000
	// maxNamed is the maximum number of grants or holders that a message names.
	maxNamed = 5
)

// Change is a request to give or to revoke a grant.
type Change struct {
	Level authz.Level
	// Holder is group:NAME, key:NAME or user:NAME.
	Holder string
	On     authz.Resource
	By     authz.Principal
	// ListsKeys is true if the principal in the field By may list API keys. A warning may then reveal the groups of those keys.
	ListsKeys bool
}

// Result is the outcome of a change.
type Result struct {
	Holder Holder
	// Unchanged is true if the holder had the grant before.
	Unchanged bool
	Warnings  []string
	Index     uint64
}

// record holds one holder's grants on one resource, as read for a transaction.
type record struct {
	*state.Grants
	name   state.GrantName
	holder Holder
	// stored is the number of grants before the change.
	stored int
}

// Give gives a grant on an object that exists.
func (g *Grants) Give(ctx context.Context, ch ledger.Change, q Change) (*Result, error) {
	return g.change(ctx, ch, q, func(p *ledger.Plan, records []*record, out *Result) error {
		v, r := p.View, records[0]
		place, err := locate(v, q.On)
		if err != nil {
			return err
		}
		if !place.Exists || place.Kind != q.On.Kind {
			return noSuchPlace(q.On)
		}
		p.Require(command.KeyPresent(place.key))
		warning, err := g.CheckHolder(v, q.By, r.holder, q.ListsKeys)
		if err != nil {
			return err
		}
		if warning != "" {
			out.Warnings = []string{warning}
		}
		// Limit a group's grant to the caller's tenant, because different tenants may have groups of the same name.
		var tenant string
		if r.holder.Kind == KindGroup {
			tenant = q.By.Tenant
		}
		out.Unchanged = slices.ContainsFunc(r.GetGrants(), func(one *state.Grant) bool {
			return one.GetLevel() == string(q.Level) && (one.GetTenant() == "" || one.GetTenant() == tenant)
		})
		if out.Unchanged {
			return nil
		}
		r.KeyName = r.holder.KeyName
		r.Grants.Grants = append(r.Grants.Grants, &state.Grant{
			Level: string(q.Level), CreatedMs: max(g.Ledger.NowMs(), v.TimeMs), AuthorId: q.By.ID, AuthorName: q.By.Name, Tenant: tenant,
		})
		return nil
	})
}

// Revoke revokes a grant. After it returns, no node accepts the grant. The object need not exist any more. For a user,
// it revokes the grant under both the OIDC subject and the verified name.
func (g *Grants) Revoke(ctx context.Context, ch ledger.Change, q Change) (*Result, error) {
	return g.change(ctx, ch, q, func(p *ledger.Plan, records []*record, out *Result) error {
		place, err := locate(p.View, q.On)
		if err != nil {
			return err
		}
		if place.Exists && place.Kind != q.On.Kind { // the caller was authorized for a different kind of resource
			return noSuchPlace(q.On)
		}
		missing, kept := true, []string(nil)
		for _, r := range records {
			others, err := r.others(ctx, p.View, q)
			if err != nil {
				return err
			}
			r.Grants.Grants = slices.DeleteFunc(r.Grants.Grants, func(one *state.Grant) bool { return one.GetLevel() == string(q.Level) })
			missing, kept = missing && len(r.GetGrants()) == r.stored, append(kept, others...)
		}
		switch r, others := records[0], SomeOf(kept); {
		case missing && others != "":
			return ledger.Refuse(ledger.KindNoSuchGrant, "Nothing was revoked: %s has no grant %s on %s; it has %s", r.holder, q.Level, q.On, others)
		case missing:
			return ledger.Refuse(ledger.KindNoSuchGrant, "Nothing was revoked: %s has no grant %s on %s; floeberg grants shows the holders", r.holder, q.Level, q.On)
		case others != "":
			out.Warnings = append(out.Warnings, fmt.Sprintf("%s still has %s", r.holder, others))
		}
		return nil
	})
}

func noSuchPlace(r authz.Resource) error {
	path := slices.Clone(r.Namespace)
	if r.Name != "" {
		path = append(path, r.Name)
	}
	return ledger.Refuse(ledger.KindNoSuchNamespace, "No namespace, table or view has the name %s: create it first", ledger.Brief(strings.Join(path, ".")))
}

// others describes the holder's other grants that give access to q.On or a part of it. Grants below q.On are only counted, because
// policies may hide the names of the objects below q.On from the caller.
func (r *record) others(ctx context.Context, v *state.View, q Change) ([]string, error) {
	var named []string
	reader := authz.GrantReader{View: v}
	for g := range reader.HeldOver(r.name.Holder, q.On) {
		if g.Level != q.Level || !q.On.Covers(g.On) {
			named = append(named, fmt.Sprintf("%s on %s", g.Level, g.On))
		}
	}
	below, err := v.Count(ctx, r.name.Below())
	if err = cmp.Or(err, reader.Err); err != nil {
		return nil, ledger.Unreadable(err)
	}
	if below > 0 {
		named = append(named, fmt.Sprintf("grants below %s (%d)", q.On, below))
	}
	return named, nil
}

// SomeOf joins up to maxNamed texts with commas, and summarizes the rest as "and N more".
func SomeOf(texts []string) string {
	if len(texts) <= maxNamed {
		return strings.Join(texts, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(texts[:maxNamed], ", "), len(texts)-maxNamed)
}

// change runs a transaction that reads the grant records for q, passes them to the edit callback, and writes the changed records.
// The first record belongs to the holder in q. The others belong to aliases, which are other ids of the same user.
func (g *Grants) change(ctx context.Context, ch ledger.Change, q Change, edit func(*ledger.Plan, []*record, *Result) error) (*Result, error) {
	warehouse, out := q.On.Warehouse, &Result{}
	res, err := g.Ledger.Transact(ctx, ch.In(warehouse).On(state.GrantCountKey(warehouse)), func(_ context.Context, p *ledger.Plan) error {
		v := p.View
		generation, err := p.RequireUnchanged(state.WarehouseKey(warehouse))
		if err != nil {
			return err
		}
		if generation == 0 {
			return ledger.NoSuchWarehouse(ledger.Brief(warehouse))
		}
		aliases, err := g.findAliases(v, q.By, q.Holder)
		if err != nil {
			return err
		}
		records := make([]*record, len(aliases))
		for i, h := range aliases {
			if records[i], err = readRecord(p, h, q.On); err != nil {
				return err
			}
		}
		*out = Result{Holder: aliases[0]}
		if err := edit(p, records, out); err != nil {
			return err
		}
		if p.Nothing = out.Unchanged; p.Nothing {
			return nil
		}
		return writeRecords(p, warehouse, records)
	})
	if err != nil {
		return nil, err
	}
	if res.IdempotencyRecord != nil { // a retry of a completed request
		kind, id, _ := strings.Cut(q.Holder, ":")
		*out = Result{Holder: Holder{Kind: kind, ID: id}}
	}
	out.Index = res.Index
	return out, nil
}

// readRecord reads the record of a holder's grants on a resource. It adds a precondition to the plan that the record is unchanged.
func readRecord(p *ledger.Plan, h Holder, on authz.Resource) (*record, error) {
	name := on.GrantName(h.Stored())
	grants, revision, err := p.View.Grants(name)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	p.Require(command.KeyUnchanged(name.Key(), revision))
	return &record{Grants: grants, name: name, holder: h, stored: len(grants.GetGrants())}, nil
}

// writeRecords adds the modified grant records to the plan, deleting those that have become empty. It also updates the
// warehouse's record count.
func writeRecords(p *ledger.Plan, warehouse string, records []*record) error {
	before, revision, err := p.View.GrantCount(warehouse)
	if err != nil {
		return ledger.Unreadable(err)
	}
	count := before
	for _, r := range records {
		switch len(r.GetGrants()) {
		case r.stored:
		case 0:
			p.Write(command.DeleteKey(r.name.Key()))
			count -= min(count, 1)
		default:
			if err := p.Put(r.name.Key(), r.Grants); err != nil {
				return err
			}
			if r.stored == 0 {
				count++
			}
		}
	}
	if count == before {
		return nil
	}
	if count > max(before, maxRecords) {
		return ledger.Refuse(ledger.KindInvalid, "Warehouse %s has %d grants, which is the limit: grant to groups and on namespaces, and revoke the others", warehouse, before)
	}
	p.Require(command.KeyUnchanged(state.GrantCountKey(warehouse), revision))
	return p.Put(state.GrantCountKey(warehouse), &state.GrantCount{Records: count})
}
