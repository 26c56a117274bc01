package ui

import (
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/docs"
)

const connectPath = "/ui/connect"

// engine is a client with an example in the manual.
type engine struct{ name, place, code string }

func (c *console) connect(r *request) (templ.Component, error) {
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
	for i := range engines {
		// The address by which this browser reached the node works from its machine.
		code, err := docs.Snippet(engines[i].name, r.origin(r.Host), "fb_…")
		if err != nil {
			return nil, err
		}
		engines[i].code = strings.ReplaceAll(code, "default", warehouse)
	}
	return connectPage(r, engines), nil
}
