package tables_test

import (
	"encoding/hex"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestVerifyOfACloneExpectsTheFilesOfItsSource(t *testing.T) {
	t.Parallel()
	m, _ := newCloneFixture(t)
	file := m.put("sales/orders/a", make([]byte, 1000))
	m.Clone("sales", "orders")
	verify := apitest.Ask{Method: "GET", Path: admintest.WarehousesPath + "/other/namespaces/sales/tables/orders/verify?files=true"}
	if got := apitest.Decode[management.Verification](t, verify.Want(t, m.Node, 200)); !got.Matches || len(got.Files.Warnings) > 0 {
		t.Errorf("got %+v with the files %+v", got, got.Files)
	}
	if err := m.Store.Delete(t.Context(), file); err != nil {
		t.Fatal(err)
	}
	got := apitest.Decode[management.Verification](t, verify.Want(t, m.Node, 200))
	if got.Matches || len(got.Files.Damaged) != 1 || got.Files.Damaged[0].Location != file {
		t.Errorf("without the file, got %+v with the files %+v", got, got.Files)
	}
}

func TestErasureNamesOnlyVisibleClones(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "read key:ann sales")
	clone := m.Clone("sales", "t")
	source, err := m.Catalog().LoadTable(t.Context(), "default", catalog.Path{"sales", "t"}.Identifier(), catalog.LoadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	m.Log.Put(t, state.MaintenanceKey(source.ID), &state.TableMaintenance{Erasure: &state.Erasure{StoreBlocker: "clones:" + hex.EncodeToString(clone.ID)}})
	check := func(wantsName bool) {
		t.Helper()
		ask := apitest.Ask{Method: "GET", As: "ann", Path: managed("sales", "/tables/t/properties")}
		got := apitest.Decode[management.EffectiveProperties](t, ask.Want(t, m.Node, 200)).Erasure.Summary()
		hasCommand := strings.Contains(got, "floeberg table drop sales.t --warehouse other --purge --now")
		if !strings.Contains(got, "a clone keeps files") || hasCommand != wantsName || strings.Contains(got, "warehouse other") != wantsName {
			t.Errorf("the summary is %q", got)
		}
	}
	check(false)
	m.Want(200, "", "POST", admintest.WarehousesPath+"/other/grants", admintest.GrantOf("read key:ann"))
	check(true)
}
