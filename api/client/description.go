package client

import (
	"encoding/json"
	"path"
	"slices"
	"strings"
)

// description is the part of an OpenAPI description that names the inputs of the operations.
type description struct {
	Paths      map[string]map[string]json.RawMessage
	Components struct {
		Parameters map[string]parameter
		Schemas    map[string]bodySchema
	}
}

type parameter struct {
	Ref      string `json:"$ref"`
	Name, In string
}

type bodySchema struct {
	Ref                 string `json:"$ref"`
	Properties          map[string]json.RawMessage
	AllOf, AnyOf, OneOf []bodySchema
}

// maxSchemaDepth limits how deeply schema references are followed, because they can form a cycle.
const maxSchemaDepth = 8

// inputs returns the names of an operation's query parameters and of the top-level fields of its body.
// ok is false if the description lacks the operation.
func (d *description) inputs(method, requestPath string) (names map[string]bool, ok bool) {
	method = strings.ToLower(method)
	var best string
	for pattern, item := range d.Paths {
		if item[method] != nil && matches(pattern, requestPath) && (best == "" || strings.Count(pattern, "{") < strings.Count(best, "{")) {
			best = pattern
		}
	}
	var operation struct {
		Parameters  []parameter
		RequestBody struct {
			Content map[string]struct{ Schema bodySchema }
		}
	}
	if json.Unmarshal(d.Paths[best][method], &operation) != nil {
		return nil, false
	}
	var shared []parameter
	_ = json.Unmarshal(d.Paths[best]["parameters"], &shared) // optional
	names = map[string]bool{}
	for _, p := range append(shared, operation.Parameters...) {
		if p.Ref != "" {
			p = d.Components.Parameters[path.Base(p.Ref)]
		}
		if p.In == "query" {
			names[p.Name] = true
		}
	}
	d.addFields(names, operation.RequestBody.Content["application/json"].Schema, maxSchemaDepth)
	return names, true
}

func (d *description) addFields(names map[string]bool, s bodySchema, depth int) {
	for name := range s.Properties {
		names[name] = true
	}
	if depth == 0 {
		return
	}
	parts := slices.Concat(s.AllOf, s.AnyOf, s.OneOf)
	if s.Ref != "" {
		parts = append(parts, d.Components.Schemas[path.Base(s.Ref)])
	}
	for _, part := range parts {
		d.addFields(names, part, depth-1)
	}
}

// matches reports whether a path fits a pattern such as /keys/{key}.
func matches(pattern, requestPath string) bool {
	return slices.EqualFunc(strings.Split(pattern, "/"), strings.Split(requestPath, "/"), func(want, got string) bool {
		return want == got || strings.HasPrefix(want, "{")
	})
}
