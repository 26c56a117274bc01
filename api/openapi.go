// Package api has the OpenAPI description of everything but the Iceberg REST protocol. The description is
// generated on first use from the routes and types of package management, and from openapi.yaml.
package api

import (
	"bytes"
	"cmp"
	_ "embed" // for openapi.yaml
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/gin-gonic/gin"
	"go.yaml.in/yaml/v3"

	"github.com/floeberg/floeberg/api/admin"
	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/api/trino"
)

//go:embed openapi.yaml
var source []byte

// object is a JSON object.
type object = map[string]any

// document is an OpenAPI description.
type document struct {
	OpenAPI    string            `json:"openapi"`
	Info       object            `json:"info"`
	Servers    []object          `json:"servers"`
	Security   []object          `json:"security"`
	Tags       []object          `json:"tags"`
	Paths      map[string]object `json:"paths"`
	Components map[string]object `json:"components"`
}

// operation is the part of an operation's description that its route does not have.
type operation struct {
	ID, Tag, Summary, Description string
	// Query describes the parameters of Route.Query that are not among the components. The default schema is a string.
	Query map[string]object
	// Headers names the components of further request headers.
	Headers []string
	// Body names the schema of the request.
	Body         string
	OptionalBody bool `yaml:"optionalBody"`
	Answer       answer
	// Errors names the response for a status. It replaces the usual one, or adds a status.
	Errors map[string]string
}

// answer describes the reply to a successful request.
type answer struct {
	Description string
	// Schema names the schema of a JSON body. Content describes another body, as in OpenAPI.
	Schema  string
	Content object
	// Status is 200 by default, or 204 without a body.
	Status string
	// Index is true if a route with Route.Operates returns a log index. Other routes always may.
	Index bool
}

// declared returns the routes to describe. Their handlers must not be called.
func declared() []serve.Route { return append(admin.Declared(), trino.Routes(trino.Options{})...) }

// DescriptionJSON returns the OpenAPI description as JSON.
var DescriptionJSON = sync.OnceValues(func() ([]byte, error) {
	doc, err := generate(source, declared())
	if err != nil {
		return nil, err
	}
	return json.Marshal(doc)
})

// DescriptionYAML returns the OpenAPI description as YAML.
func DescriptionYAML() ([]byte, error) {
	doc, err := generate(source, declared())
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	err = cmp.Or(encoder.Encode(doc), encoder.Close())
	return out.Bytes(), err
}

// Open returns the route of the description, which needs no authentication.
func Open() []serve.OpenRoute {
	return []serve.OpenRoute{{Method: http.MethodGet, Path: "/openapi.json", Handle: func(g *gin.Context) {
		doc, err := DescriptionJSON()
		if err != nil {
			middleware.Fail(g, err)
			return
		}
		g.Data(http.StatusOK, "application/json", doc)
	}}}
}

// generate adds the operations of routes and their schemas to the document in a text like openapi.yaml.
func generate(text []byte, routes []serve.Route) (*document, error) {
	var file struct {
		Document   document `yaml:",inline"`
		Operations map[string]operation
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&file); err != nil {
		return nil, fmt.Errorf("api: openapi.yaml: %w", err)
	}
	doc := &file.Document
	derived := newSchemas()
	for _, r := range routes {
		name := r.Method + " " + r.Path
		op, ok := file.Operations[name]
		if !ok {
			return nil, fmt.Errorf("api: %s is not described; add it to the operations in openapi.yaml", name)
		}
		delete(file.Operations, name)
		described, err := doc.describe(r, op, derived)
		if err != nil {
			return nil, fmt.Errorf("api: openapi.yaml: %s: %w", name, err)
		}
		doc.Paths[r.Path] = merge(doc.Paths[r.Path], object{strings.ToLower(r.Method): described})
	}
	if len(file.Operations) > 0 {
		return nil, fmt.Errorf("api: openapi.yaml has operations without a route: %q", slices.Sorted(maps.Keys(file.Operations)))
	}
	doc.Components["schemas"] = merge(derived.named, doc.Components["schemas"])
	return doc, derived.err
}

// describe returns the OpenAPI operation of a route.
func (d *document) describe(r serve.Route, op operation, derived *schemas) (object, error) {
	parameters, err := d.parameters(r, op)
	if err != nil {
		return nil, err
	}
	out := object{"operationId": op.ID, "tags": []string{op.Tag}, "summary": op.Summary, "parameters": parameters}
	if op.Description != "" {
		out["description"] = op.Description
	}
	if op.Body != "" {
		out["requestBody"] = object{"required": !op.OptionalBody, "content": jsonContent(derived.refer(op.Body, inRequest))}
	}

	headers := object{serve.NodeHeader: ref("headers", "node"), "X-Request-Id": ref("headers", "requestId")}
	if !r.Operates || op.Answer.Index {
		headers[serve.IndexHeader] = ref("headers", "index")
	}
	if !r.Operates {
		headers[serve.AgeHeader] = ref("headers", "age")
	}
	status, success := "200", object{"description": op.Answer.Description, "headers": headers}
	switch {
	case op.Answer.Schema != "":
		success["content"] = jsonContent(derived.refer(op.Answer.Schema, inAnswer))
	case op.Answer.Content != nil:
		success["content"] = op.Answer.Content
	default:
		status = "204"
	}
	responses := object{cmp.Or(op.Answer.Status, status): success}
	for _, names := range []map[string]string{usualErrors(r), op.Errors} {
		for status, name := range names {
			responses[status] = ref("responses", name)
		}
	}
	out["responses"] = responses
	return out, nil
}

// usualErrors names the responses for the statuses that follow from a route's declaration.
func usualErrors(r serve.Route) map[string]string {
	out := map[string]string{
		"400": "invalid", "401": "unauthorized", "403": "forbidden", "406": "notAcceptable", "429": "tooOften", "500": "failed", "503": "unavailable",
	}
	if strings.Contains(r.Path, "{") {
		out["404"] = "notFound"
	}
	if r.Body {
		out["408"], out["413"], out["415"] = "bodySlow", "bodyTooLarge", "bodyEncoded"
	}
	if r.Change {
		out["409"] = "conflict"
	}
	if r.Change && !r.Operates { // only transactions keep their answers
		out["422"] = "keyReused"
	}
	return out
}

// parameters returns the parameters of a route: those in the path, in the query and in the headers.
func (d *document) parameters(r serve.Route, op operation) (out []object, err error) {
	addShared := func(in, name string) {
		for key, value := range d.Components["parameters"] {
			if p, _ := value.(object); p["in"] == in && p["name"] == name {
				out = append(out, ref("parameters", key))
				return
			}
		}
		err = fmt.Errorf("the parameter %s is not described", name)
	}
	for level := range strings.SplitSeq(r.Path, "/") {
		if strings.HasPrefix(level, "{") {
			addShared("path", strings.Trim(level, "{}"))
		}
	}
	for _, name := range r.Query {
		if own, ok := op.Query[name]; ok {
			out = append(out, merge(object{"name": name, "in": "query", "schema": object{"type": "string"}}, own))
		} else {
			addShared("query", name)
		}
	}
	for name := range op.Query {
		if !slices.Contains(r.Query, name) {
			return nil, fmt.Errorf("the route has no parameter %s", name)
		}
	}
	headers := op.Headers
	if r.Change {
		headers = append(headers, "idempotencyKey")
	} else if !r.Operates {
		headers = append(headers, "consistency")
	}
	for _, name := range append(headers, "requestId", "acceptEncoding") {
		out = append(out, ref("parameters", name))
	}
	return out, err
}

func ref(kind, name string) object { return object{"$ref": "#/components/" + kind + "/" + name} }

func jsonContent(schema object) object { return object{"application/json": object{"schema": schema}} }

// merge returns base with the members of more. Objects of the same name are merged, other values are replaced.
func merge(base, more object) object {
	out := object{}
	maps.Copy(out, base)
	for name, value := range more {
		if inner, ok := value.(object); ok {
			old, _ := out[name].(object)
			value = merge(old, inner)
		}
		out[name] = value
	}
	return out
}
