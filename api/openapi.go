// Package api has the OpenAPI description of everything but the Iceberg REST protocol. The description is
// generated on first use from the declarations and types of package management, and from openapi.yaml.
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

	"strconv"

	"github.com/floeberg/floeberg/api/admin"
	"github.com/floeberg/floeberg/api/management"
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
	if err := encoder.Encode(doc); err != nil {
		return nil, err
	}
	err = encoder.Close()
	return out.Bytes(), err
}

// Open returns the route that serves the OpenAPI description. The route needs no authentication.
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

// generate builds the OpenAPI document. It parses text, a base document such as openapi.yaml, and adds an operation for
// each route, along with the schemas that the operations use.
func generate(text []byte, routes []serve.Route) (*document, error) {
	doc := &document{}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(doc); err != nil {
		return nil, fmt.Errorf("api: openapi.yaml: %w", err)
	}
	derived := newSchemas(routes)
	for _, r := range routes {
		described, err := doc.describe(r, derived)
		if err != nil {
			return nil, fmt.Errorf("api: %s %s: %w", r.Method, r.Path, err)
		}
		doc.Paths[r.Path] = merge(doc.Paths[r.Path], object{strings.ToLower(r.Method): described})
	}
	doc.Components["schemas"] = merge(derived.named, doc.Components["schemas"])
	return doc, derived.err
}

// describe returns the OpenAPI operation of a route.
func (d *document) describe(r serve.Route, derived *schemas) (object, error) {
	op := r.Declaration
	parameters, err := d.parameters(r)
	if err != nil {
		return nil, err
	}
	out := object{"operationId": op.ID, "tags": []string{op.Tag}, "summary": op.Summary, "parameters": parameters}
	if op.Description != "" {
		out["description"] = op.Description
	}
	if op.Request != nil {
		out["requestBody"] = merge(object{"required": !op.OptionalBody}, derived.content(op.Request, inRequest))
	}

	headers := object{serve.NodeHeader: ref("headers", "node"), "X-Request-Id": ref("headers", "requestId")}
	if !r.Operates || op.Index {
		headers[serve.IndexHeader] = ref("headers", "index")
	}
	if !r.Operates {
		headers[serve.AgeHeader] = ref("headers", "age")
	}
	status, success := http.StatusNoContent, object{"description": op.Returns, "headers": headers}
	if op.Response != nil {
		status, success = http.StatusOK, merge(success, derived.content(op.Response, inResponse))
	}
	responses := object{strconv.Itoa(cmp.Or(op.Status, status)): success}
	for _, names := range []map[int]string{usualErrors(r), op.Errors} {
		for status, name := range names {
			responses[strconv.Itoa(status)] = ref("responses", name)
		}
	}
	out["responses"] = responses
	return out, nil
}

// usualErrors returns the error statuses that a route's declaration implies, each with the name of its OpenAPI response component.
func usualErrors(r serve.Route) map[int]string {
	out := map[int]string{
		400: "invalid", 401: "unauthorized", 403: "forbidden", 406: "notAcceptable", 429: "tooOften", 500: "failed", 503: "unavailable",
	}
	if strings.Contains(r.Path, "{") {
		out[404] = "notFound"
	}
	if r.Body {
		out[408], out[413], out[415] = "bodySlow", "bodyTooLarge", "bodyEncoded"
	}
	if r.Change {
		out[409] = "conflict"
	}
	if r.Change && !r.Operates { // only transactions store idempotency records
		out[422] = "keyReused"
	}
	return out
}

// parameters returns the parameters of a route: those in the path, in the query and in the headers.
func (d *document) parameters(r serve.Route) (out []object, err error) {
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
	for _, p := range r.Declaration.Query {
		if p.Description == "" {
			addShared("query", p.Name)
			continue
		}
		own, err := queryParameter(p)
		if err != nil {
			return nil, err
		}
		out = append(out, own)
	}
	headers := slices.Clone(r.Declaration.Headers)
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

func queryParameter(p management.Parameter) (object, error) {
	schema, err := withKeywords(object{"type": "string"}, p.Schema)
	if err != nil {
		return nil, fmt.Errorf("the schema of the parameter %s: %w", p.Name, err)
	}
	out := object{"name": p.Name, "in": "query", "description": p.Description, "schema": schema}
	if p.Required {
		out["required"] = true
	}
	if p.AllowEmpty {
		out["allowEmptyValue"] = true
	}
	if p.Example != "" {
		out["example"] = p.Example
	}
	return out, nil
}

func ref(kind, name string) object { return object{"$ref": "#/components/" + kind + "/" + name} }

// merge returns a copy of the first object with the members of the second object added. If both have a member with the same name, the
// second value wins, except that two nested objects are merged recursively.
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
