package ui

import (
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/trino"
	"github.com/floeberg/floeberg/docs"
)

const connectPath = "/ui/connect"

// engine is a client with an example in the manual.
type engine struct{ name, place, code string }

func (c *console) connect(r *request) (templ.Component, error) {
	if err := r.findWarehouse(); err != nil {
		return nil, err
	}
	warehouse, err := r.api.Warehouse(r.Context())
	if err != nil {
		return nil, err
	}
	engines := []engine{
		{name: "PyIceberg", place: "a Python program; install pyiceberg[pyarrow]"},
		{name: "Spark", place: "conf/spark-defaults.conf"},
		{name: "Trino", place: "etc/catalog/floeberg.properties"},
		{name: "Flink", place: "Flink's SQL client"},
		{name: "DuckDB", place: "a DuckDB session"},
		{name: "ClickHouse", place: "a ClickHouse session"},
	}
	// The address by which this browser reached the catalog works from its machine. It is filled in
	// together with the warehouse, because it may contain the word "default".
	const address = "\x00"
	fill := strings.NewReplacer(address, addressOf(r.Context()).String(), "default", warehouse)
	for i := range engines {
		code, err := docs.Snippet(engines[i].name, address, "fb_…")
		if err != nil {
			return nil, err
		}
		engines[i].code = fill.Replace(code)
	}
	secure := *addressOf(r.Context())
	secure.Scheme = "https" // Trino's certificate needs it.
	shared := trino.Setup(secure.String(), trino.Mapping{Warehouses: map[string]string{"floeberg": warehouse}})
	return connectPage(r, engines, shared), nil
}
