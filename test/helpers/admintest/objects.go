package admintest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// Paths of the management API.
const (
	WarehousesPath = "/management/v1/warehouses"
	GrantsPath     = WarehousesPath + "/default/grants"
	KeysPath       = "/management/v1/keys"
	PoliciesPath   = "/management/v1/policies"
	LabelsPath     = "/management/v1/labels"
)

// Paths for the objects that MakeTable and MakeView create. The constants with the prefix Client are paths of the Iceberg REST API.
const (
	TablesPath   = WarehousesPath + "/default/namespaces/a%1Fb.c/tables"
	ClientTables = "/v1/default/namespaces/a%1Fb.c/tables"
	ClientViews  = "/v1/default/namespaces/a%1Fb.c/views"
	LabelsOfT    = LabelsPath + "?warehouse=default&namespace=a%1Fb.c&table=t"
	LabelsOfV    = LabelsPath + "?namespace=a%1Fb.c&view=v" // in the default warehouse
)

const (
	// OneColumn is the schema in a request that creates a table or a view.
	OneColumn = `"schema":{"type":"struct","fields":[{"id":1,"name":"x","type":"long","required":false}]}`
	// OneQuery is the version in a request that creates a view.
	OneQuery = `"view-version":{"version-id":1,"timestamp-ms":1,"schema-id":0,"summary":{},"default-namespace":["a"],
		"representations":[{"type":"sql","sql":"select 1","dialect":"spark"}]}`
	// PeopleTable is a request that creates the table t with personal data.
	PeopleTable = `{"name":"t","schema":{"type":"struct","fields":[{"id":1,"name":"ssn","type":"string","required":false},` +
		`{"id":2,"name":"region","type":"string","required":false},{"id":3,"name":"born","type":"date","required":false}]}}`
	// RestrictingPolicies let analysts read PeopleTable through a row filter and column masks.
	RestrictingPolicies = `@id("admin") permit (principal in Floeberg::Group::"admin", action, resource);
		@id("eu") @row_filter("{\"type\":\"eq\",\"term\":\"region\",\"value\":\"EU\"}") @column_mask("{\"ssn\":\"show-last-4\",\"born\":\"truncate-to-year\"}")
		permit (principal in Floeberg::Group::"analyst", action in Floeberg::Action::"Read", resource);
		@id("officer") permit (principal in Floeberg::Group::"officer", action in Floeberg::Action::"Manage", resource);`
	// ExplainAnalyst is a request body that asks whether an analyst may load the table a.NAME.
	ExplainAnalyst = `{"principal":{"id":"x","groups":["analyst"]},"action":"LoadTable",` +
		`"resource":{"type":"Table","warehouse":"default","namespace":["a"],"name":"NAME"}}`
)

// MakeTable creates a table in the namespace ["a", "b.c"], and returns its metadata location. It creates the namespace
// if necessary.
func MakeTable(t testing.TB, h http.Handler, name string) string {
	t.Helper()
	for _, path := range []string{`["a"]`, `["a","b.c"]`} {
		if w := (apitest.Ask{Method: "POST", Path: "/v1/default/namespaces", Body: `{"namespace":` + path + `}`}).Of(h); w.Code != 200 && w.Code != 409 {
			t.Fatalf("%d %s", w.Code, w.Body)
		}
	}
	w := apitest.Ask{Method: "POST", Path: ClientTables, Body: `{"name":"` + name + `","properties":{"owner":"nansen"},
		"schema":{"type":"struct","fields":[{"id":1,"name":"x","type":"long","required":false}]}}`}.Want(t, h, 200)
	return apitest.Decode[struct {
		MetadataLocation string `json:"metadata-location"`
	}](t, w).MetadataLocation
}

// MakeView creates the view v in the namespace that MakeTable has created.
func MakeView(t testing.TB, h http.Handler) {
	t.Helper()
	const body = `{"name":"v","schema":{"type":"struct","schema-id":0,"fields":[{"id":4,"name":"x","type":"long","required":false}]},"properties":{},
		"view-version":{"version-id":1,"timestamp-ms":1,"schema-id":0,"summary":{},"default-namespace":["a"],
		"representations":[{"type":"sql","sql":"SELECT 1","dialect":"spark"}]}}`
	apitest.Ask{Method: "POST", Path: ClientViews, Body: body}.Want(t, h, 200)
}

// NamespaceAt returns the Iceberg REST path of a namespace such as "sales.eu".
func NamespaceAt(name string) string {
	return "/v1/default/namespaces/" + strings.ReplaceAll(name, ".", "%1F")
}

// TableAt returns the Iceberg REST path of a table such as "sales.eu.t".
func TableAt(name string) string {
	last := strings.LastIndexByte(name, '.')
	return NamespaceAt(name[:last]) + "/tables/" + name[last+1:]
}
