package identity_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

func (v *harness) update(by authz.Principal, text string, q identity.Update) error {
	_, err := v.Update(v.t.Context(), change(), by, text, q)
	return err
}

func (v *harness) wantGroups(secret string, groups ...string) {
	v.t.Helper()
	if p, err := v.authenticate(secret); err != nil || !slices.Equal(p.Groups, groups) {
		v.t.Errorf("the key is in %v (%v), want %v", p.Groups, err, groups)
	}
}

func only(groups ...string) identity.Update {
	return identity.Update{Groups: append([]string{}, groups...)}
}

func TestUpdateChangesAllKeysOfThePrincipal(t *testing.T) {
	t.Parallel()
	v := newHarness(t)
	first, other := v.create(readerKey("etl")), v.create(readerKey("other"))
	next := v.rotate("etl", time.Hour)
	for _, step := range []struct {
		key     string
		q       identity.Update
		want    []string
		warning string
	}{
		{"etl", only("writer", "writer"), []string{"writer"}, ""},
		{first.ID, identity.Update{Add: []string{"sales", "writer"}}, []string{"writer", "sales"}, "grants and policies"},
		{next.ID, identity.Update{Add: []string{"reader"}, Remove: []string{"writer", "sale"}}, []string{"sales", "reader"}, "not in group sale"},
		{"etl", only(), nil, "no group"},
	} {
		before, err := v.authenticate(first.Secret)
		if err != nil {
			t.Fatal(err)
		}
		got, err := v.Update(t.Context(), change(), admin, step.key, step.q)
		if err != nil || !slices.Equal(got.Groups, step.want) || !slices.Equal(got.Before.Groups, before.Groups) {
			t.Fatalf("%+v: %+v, %v", step.q, got, err)
		}
		if all := strings.Join(got.Warnings, "\n"); !strings.Contains(all, step.warning) || step.warning == "" && all != "" {
			t.Errorf("%+v warns %q", step.q, all)
		}
		checkError(t, "the earlier authentication", v.authn.Recheck(t.Context(), before), authn.ErrChanged)
		v.wantGroups(first.Secret, step.want...)
		v.wantGroups(next.Secret, step.want...)
	}
	if got, err := v.Update(t.Context(), change(), admin, "other", only("reader")); err != nil || got.ID != other.ID {
		t.Errorf("without a change: %+v, %v", got, err)
	}
	v.wantGroups(other.Secret, "reader")

	v.revoke(first.ID)
	checkRefusal(t, v.update(admin, first.ID, only("reader")), ledger.KindKeyRefused, "has ended")
	for says, q := range map[string]identity.Update{
		"name the new groups": {},
		"either":              {Groups: []string{"a"}, Add: []string{"b"}},
		"both":                {Add: []string{"a"}, Remove: []string{"a"}},
		`"admin"`:             only("admins"),
		"ASCII":               only("a,b"),
	} {
		checkRefusal(t, v.update(admin, "etl", q), ledger.KindInvalid, says)
	}
}

func TestUpdateKeepsAnAdmin(t *testing.T) {
	t.Parallel()
	v := newHarness(t)
	next := v.rotate("id-admin", time.Hour) // during a rotation's overlap, both keys lose the group
	for _, text := range []string{"id-admin", next.ID} {
		checkRefusal(t, v.update(admin, text, only("reader")), ledger.KindKeyRefused, "the last key of group admin")
	}
	if err := v.update(admin, next.ID, only("admin", "reader")); err != nil {
		t.Error(err)
	}
	if err := v.update(admin, next.ID, identity.Update{Remove: []string{"admin"}, Force: true}); err != nil {
		t.Error(err)
	}
	v.wantGroups(next.Secret, "reader")
}

func TestManagerTakesOverNoKey(t *testing.T) {
	t.Parallel()
	v := newHarness(t)
	v.create(readerKey("plain"))
	v.create(identity.NewKey{Name: "etl", Groups: []string{"writer"}})
	checkRefusal(t, v.update(manager, "plain", only("writer")), ledger.KindKeyForbidden, "writer")
	checkRefusal(t, v.update(manager, "etl", only("reader")), ledger.KindKeyForbidden, "writer")
	checkRefusal(t, v.update(ofAcme, "plain", only("reader")), ledger.KindNoSuchKey, "plain")
	if err := v.update(manager, "plain", only("key-managers")); err != nil {
		t.Error(err)
	}

	groupless := v.create(identity.NewKey{Name: "groupless"})
	if len(groupless.Warnings) != 1 || !strings.Contains(groupless.Warnings[0], "--to key:groupless") {
		t.Errorf("the warnings are %q", groupless.Warnings)
	}
	hash := authn.HashKey("the first admin key")
	v.site.Log.Put(t, state.APIKeyKey(hash), &state.APIKey{Id: "id-first", Name: "first", Groups: []string{"reader"}, BreakGlass: true})
	v.site.Log.Put(t, state.KeyIDKey("id-first"), &state.KeyEntry{Hash: hash})
	granted := v.create(readerKey("granted"))
	v.rotate("granted", 0)
	grant := state.GrantName{Warehouse: "other", Holder: authz.HolderUser + granted.Principal, Namespace: []string{"hr"}}
	v.site.Log.Put(t, grant.Key(), &state.Grants{Grants: []*state.Grant{{Level: string(authz.LevelOwn)}}})
	for _, name := range []string{"groupless", "first", "granted"} {
		v.wantOnlyAdmins(name)
	}

	if _, err := v.Create(t.Context(), change(), manager, identity.NewKey{Name: "lost"}); err != nil {
		t.Fatal(err)
	}
	if _, err := v.Revoke(t.Context(), change(), manager, "lost", false); err != nil {
		t.Errorf("the creator revokes: %v", err)
	}
}

// wantOnlyAdmins checks that a key manager can't change a key, but an admin can.
func (v *harness) wantOnlyAdmins(name string) {
	v.t.Helper()
	_, errRotate := v.Rotate(v.t.Context(), change(), manager, name, identity.Rotation{})
	_, errRevoke := v.Revoke(v.t.Context(), change(), manager, name, true)
	for _, err := range []error{errRotate, errRevoke, v.update(manager, name, only("reader"))} {
		checkRefusal(v.t, err, ledger.KindKeyForbidden, "only admins")
	}
	v.rotate(name, 0)
}
