package hivetest

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// respond returns the response to a call, and whether to send it.
func (m *Metastore) respond(call thrift.Message) (thrift.Message, bool) {
	const unknownMethod, internalError = 1, 6
	m.mu.Lock()
	defer m.mu.Unlock()
	response := thrift.Message{Kind: thrift.Exception, Method: call.Method, Sequence: call.Sequence}
	if slices.Contains(m.settings.Failing, call.Method) {
		response.Body = thrift.Struct{1: thrift.Text("Internal error processing " + call.Method), 2: thrift.I32(internalError)}
		return response, true
	}
	if !slices.Contains(m.settings.Unknown, call.Method) {
		response.Body = m.result(call.Method, call.Body)
	}
	if response.Body == nil {
		response.Body = thrift.Struct{1: thrift.Text("Invalid method name: '" + call.Method + "'"), 2: thrift.I32(unknownMethod)}
		return response, true
	}
	response.Kind = thrift.Reply
	return response, !slices.Contains(m.settings.NoResponse, call.Method)
}

// result returns the body of a reply, or nil for an unknown method.
func (m *Metastore) result(method string, args thrift.Struct) thrift.Struct {
	switch method {
	case "create_database", "create_table", "update_creation_metadata", "drop_table", "drop_database":
		return m.changeViews(method, args)
	case "get_catalogs":
		return thrift.Struct{0: thrift.Struct{}.Value()}
	case "get_catalog":
		if m.databasesOf(args[1].Struct()[1].Text()) == nil {
			return exception(1, "No catalog")
		}
		return thrift.Struct{0: thrift.Struct{}.Value()}
	case "get_all_databases", "get_databases":
		catalog, _ := splitCatalog(args[1].Text())
		return thrift.Struct{0: thrift.Texts(m.databasesOf(catalog))}
	case "get_database":
		d, ok := m.databases[strings.ToLower(args[1].Text())]
		if !ok {
			return exception(1, args[1].Text())
		}
		_, name := splitCatalog(d.Name)
		return thrift.Struct{0: thrift.Struct{1: thrift.Text(name), 2: thrift.Text(d.Comment), 3: thrift.Text(d.Location), 4: thrift.Map(d.Properties)}.Value()}
	case "get_all_tables":
		return thrift.Struct{0: thrift.Texts(slices.Collect(maps.Keys(m.tables[strings.ToLower(args[1].Text())])))}
	case "get_table":
		if table := m.tables[strings.ToLower(args[1].Text())][strings.ToLower(args[2].Text())]; table != nil {
			return thrift.Struct{0: table.Value()}
		}
		return exception(2, args[2].Text()+" table not found")
	case "get_table_objects_by_name":
		var tables []thrift.Value
		for _, name := range slices.Backward(args[2].Texts()) { // Hive guarantees no order
			if table := m.tables[strings.ToLower(args[1].Text())][strings.ToLower(name)]; table != nil {
				tables = append(tables, table.Value())
			}
		}
		return thrift.Struct{0: thrift.List(thrift.TypeStruct, tables...)}
	case "get_table_req", "get_table_objects_by_name_req":
		fields := args[1].Struct()
		if catalog := fields[4].Text(); catalog != "" {
			fields[1] = thrift.Text("@" + catalog + "#" + fields[1].Text())
		}
		body := m.result(strings.TrimSuffix(method, "_req"), fields)
		if result, ok := body[0]; ok {
			body[0] = thrift.Struct{1: result}.Value()
		}
		return body
	case "alter_table_with_environment_context":
		return m.alter(strings.ToLower(args[1].Text()), strings.ToLower(args[2].Text()), args[3].Struct(), args[4].Struct()[1].Map())
	}
	return m.lockResult(method, args[1].Struct())
}

func (m *Metastore) alter(database, name string, table thrift.Struct, environment map[string]string) thrift.Struct {
	old := m.tables[database][name]
	if old == nil {
		return exception(1, name+" table not found")
	}
	if m.settings.ComparisonError != "" && environment["expected_parameter_key"] != "" {
		return exception(2, m.settings.ComparisonError)
	}
	if key := environment["expected_parameter_key"]; m.settings.Compares && key != "" && old[9].Map()[key] != environment["expected_parameter_value"] {
		return exception(2, "The table has been modified")
	}
	m.tables[database][name] = table
	return thrift.Struct{}
}

func (m *Metastore) databasesOf(catalog string) (names []string) {
	for full := range m.databases {
		if in, name := splitCatalog(full); in == catalog {
			names = append(names, name)
		}
	}
	return names
}

func splitCatalog(full string) (catalog, database string) {
	if catalog, database, ok := strings.Cut(full, "#"); ok {
		return strings.TrimPrefix(catalog, "@"), database
	}
	return "", full
}

func exception(field int16, message string) thrift.Struct {
	return thrift.Struct{field: thrift.Struct{1: thrift.Text(message)}.Value()}
}
