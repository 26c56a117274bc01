package catalog

import (
	"testing"

	"github.com/floeberg/floeberg/internal/ledger"
)

func TestAbsentPermissionsDeny(t *testing.T) {
	f := newFoldersTest(t)
	f.must(f.create("t", "t", ""))
	_, err := f.c.DropTable(t.Context(), ledger.Change{}, "", ident("ns", "t"), false)
	f.must(err)
	c := f.node(func(o *Options) { o.DefaultPermissions = nil })

	_, err = c.CreateTable(t.Context(), ledger.Change{}, "", f.request("u", "ns/u", ""))
	wantKind(t, err, ledger.KindForbiddenLocation)
	for may, want := range map[Permissions]bool{nil: false, onlySees{}: true} {
		if found, err := c.History.FindDropped(t.Context(), "", TableObject, Path{"ns", "t"}, "", may); err != nil || (found != nil) != want {
			t.Errorf("with %T: %+v, %v", may, found, err)
		}
	}
}

type onlySees struct{ Permissions }

func (onlySees) Sees(ObjectVersion) (Visibility, error) { return Whole, nil }
