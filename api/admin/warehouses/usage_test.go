package warehouses_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const usage = "/management/v1/usage"

func TestUsageCountsFilteredTablesWithoutSizes(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	for _, name := range []string{"hidden", "masked", "t"} {
		admintest.MakeTable(t, h, name)
	}
	s.PutPolicies("", `permit (principal, action in [Floeberg::Action::"GetConfig", Floeberg::Action::"ListTables", Floeberg::Action::"ManageWarehouse"], resource);
		permit (principal, action == Floeberg::Action::"LoadTable", resource) when { resource.name == "t" };
		@row_filter("{\"type\":\"eq\",\"term\":\"x\",\"value\":1}")
		permit (principal, action == Floeberg::Action::"LoadTable", resource) when { resource.name == "masked" };`)
	for query, namespace := range map[string]string{"": "a", "?warehouse=default": "a", "?warehouse=default&namespace=a": "a/b.c"} {
		u := apitest.Decode[management.Usage](t, apitest.Ask{Method: "GET", Path: usage + query, As: "reader"}.Want(t, h, 200))
		if u.Total != (management.UsageFigures{Tables: 2, Unmeasured: 1, Filtered: 1}) || len(u.Tables) != 2 || u.Tables[0].Filtered != 1 || u.Tables[1].Path[2] != "t" ||
			len(u.Namespaces) != 1 || strings.Join(u.Namespaces[0].Path, "/") != namespace || u.Namespaces[0].Tables != 2 {
			t.Errorf("%q: %+v", query, u)
		}
	}
	f := apitest.Decode[management.Forecast](t, apitest.Ask{Method: "GET", Path: admintest.WarehousesPath + "/default/forecast", As: "reader"}.Want(t, h, 200))
	if f.Tables != 3 || f.Hidden != 2 || f.Unmeasured != 1 {
		t.Errorf("the forecast is %+v", f)
	}
}

func TestUsageRequests(t *testing.T) {
	t.Parallel()
	_, h := admintest.NewNode(t)
	admintest.MakeTable(t, h, "s")
	admintest.MakeTable(t, h, "t")
	get := func(query string) management.Usage {
		return apitest.Decode[management.Usage](t, apitest.Ask{Method: "GET", Path: usage + "?warehouse=default" + query}.Want(t, h, 200))
	}
	first := get("&sort=name&page_size=1")
	if second := get("&sort=name&page_size=1&page_token=" + first.NextPageToken); first.Tables[0].Path[2] != "s" || second.Tables[0].Path[2] != "t" ||
		second.NextPageToken != "" || len(second.Warehouses) != 0 || second.Total.Tables != 2 || second.Measuring {
		t.Errorf("the pages are %+v and %+v", first, second)
	}
	for path, status := range map[string]int{
		usage + "?sort=size": 400, usage + "?page_token=-1": 400, usage + "?namespace=a": 400, usage + "?warehouse=default&namespace=a%1F": 400,
		usage + "?warehouse=nowhere": 404, usage + "?warehouse=default&namespace=nothing": 404,
		admintest.WarehousesPath + "/default/forecast?maintenance=vacuum": 400,
	} {
		apitest.Ask{Method: "GET", Path: path}.Want(t, h, status)
	}

	const measure = admintest.WarehousesPath + "/default/measure"
	start := func(body string) string {
		return apitest.Decode[management.Task](t, apitest.Ask{Method: "POST", Path: measure, Body: body}.Want(t, h, 200)).ID
	}
	id := start(`{}`)
	if start(`{}`) != id || start(`{"namespace":["a"]}`) == id || !get("").Measuring {
		t.Error("unfinished measurements are not shared by their tables")
	}
	apitest.Ask{Method: "GET", Path: measure + "/" + id}.Want(t, h, 200)
	apitest.Ask{Method: "POST", Path: measure, Body: `{"namespace":["nothing"]}`}.Want(t, h, 404)
	run := apitest.Decode[management.Task](t, apitest.Ask{Method: "POST", Path: admintest.TablesPath + "/t/maintain", Body: `{}`}.Want(t, h, 200))
	apitest.Ask{Method: "GET", Path: measure + "/" + run.ID}.Want(t, h, 404)
}

func TestUnownedFilesAreForManagersWhoReadAllTables(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	admintest.MakeTable(t, h, "t")
	data, err := state.Encode(&state.UnownedFiles{MeasuredMs: 1, Files: 1, Bytes: 7})
	if err == nil {
		_, err = s.Log.Propose(t.Context(), &command.Transaction{Writes: []*command.Write{command.PutValue(state.UnownedFilesKey("default"), data)}})
	}
	if err != nil {
		t.Fatal(err)
	}
	for lacking, want := range map[string]int64{"ManageWarehouse": 0, "LoadTable": 0, "DropTable": 7} {
		s.PutPolicies("", `permit (principal, action, resource) unless { action == Floeberg::Action::"`+lacking+`" };`)
		u := apitest.Decode[management.Usage](t, apitest.Ask{Method: "GET", Path: usage, As: "reader"}.Want(t, h, 200))
		if u.Total.TotalBytes != want || (u.Warehouses[0].Unowned != nil) != (want > 0) {
			t.Errorf("without %s: %+v", lacking, u)
		}
	}
}
