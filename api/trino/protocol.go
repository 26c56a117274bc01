package trino

import (
	"github.com/floeberg/floeberg/api/jsonbody"
)

// input is the body of a request from Trino's plugin. Later versions of Trino add fields.
type input struct {
	Context struct {
		Identity identity `json:"identity"`
	} `json:"context"`
	Action action `json:"action"`
}

type identity struct {
	User   string   `json:"user"`
	Groups []string `json:"groups"`
}

type action struct {
	Operation string    `json:"operation"`
	Resource  *resource `json:"resource"`
	// Target is the new name in a rename.
	Target *resource `json:"targetResource"`
	// Batch lists the resources of a batch request, which does not use Resource.
	Batch []resource `json:"filterResources"`
}

// resource is the object of an operation. Only one field is set, except that a table procedure sets both Table and Function.
type resource struct {
	Catalog  *name     `json:"catalog"`
	Schema   *name     `json:"schema"`
	Table    *name     `json:"table"`
	Column   *column   `json:"column"`
	Function *function `json:"function"`
	User     *identity `json:"user"`
	Setting  *setting  `json:"catalogSessionProperty"`
}

// name is a catalog, a schema, a table or a view.
type name struct {
	// Name is set only if the object is itself a catalog.
	Name    string   `json:"name"`
	Catalog string   `json:"catalogName"`
	Schema  string   `json:"schemaName"`
	Table   string   `json:"tableName"`
	Columns []string `json:"columns"`
	// Properties holds the properties that the SQL statement sets on the object.
	Properties map[string]any `json:"properties"`
}

type column struct {
	name
	Column string `json:"columnName"`
	Type   string `json:"columnType"`
}

type function struct {
	name
	Function string `json:"functionName"`
}

type setting struct {
	name
	Property string `json:"propertyName"`
}

// subject returns the name of the catalog or catalog object that r refers to. It returns the zero name for other
// resources, such as users.
func (r *resource) subject() name {
	switch {
	case r == nil:
	case r.Table != nil:
		return *r.Table
	case r.Schema != nil:
		return *r.Schema
	case r.Catalog != nil:
		return name{Catalog: r.Catalog.Name}
	case r.Column != nil:
		return r.Column.name
	case r.Function != nil:
		return r.Function.name
	case r.Setting != nil:
		return r.Setting.name
	}
	return name{}
}

// functionName returns the name of the function or the procedure, or "".
func (r *resource) functionName() string {
	if r == nil || r.Function == nil {
		return ""
	}
	return r.Function.Function
}

func parseRequest(body []byte) (*input, error) {
	var request struct {
		Input input `json:"input"`
	}
	if err := jsonbody.Decode(body, &request); err != nil {
		return nil, err
	}
	if request.Input.Action.Operation == "" {
		return nil, jsonbody.Fault("input.action.operation", "is missing")
	}
	return &request.Input, nil
}

type response struct {
	Result any `json:"result"`
}

// expression is a row filter, or the value of a mask.
type expression struct {
	SQL string `json:"expression"`
}

// mask is the SQL expression that masks a column. Index is the column's position in the batch request.
type mask struct {
	Index int        `json:"index"`
	Value expression `json:"viewExpression"`
}
