package manifest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

// maxDepth limits the nesting of schemas and values. Iceberg's own schemas have six
// levels.
const maxDepth = 64

// kind is the Avro type of a value.
type kind uint8

const (
	kindNull kind = iota
	kindBoolean
	kindInt // also enum
	kindLong
	kindFloat
	kindDouble
	kindBytes
	kindString
	kindFixed
	kindRecord
	kindArray
	kindMap
	kindUnion
)

var primitives = map[string]*schema{
	"null": {kind: kindNull, name: "null"}, "boolean": {kind: kindBoolean, name: "boolean"},
	"int": {kind: kindInt, name: "int"}, "long": {kind: kindLong, name: "long"},
	"float": {kind: kindFloat, name: "float"}, "double": {kind: kindDouble, name: "double"},
	"bytes": {kind: kindBytes, name: "bytes"}, "string": {kind: kindString, name: "string"},
}

// schema is the writer's schema, reduced to the parts that decoding needs.
type schema struct {
	kind     kind
	name     string    // of a primitive type; see [Manifest.PartitionType]
	size     uint64    // of a fixed
	fields   []field   // of a record
	items    *schema   // of an array or a map
	branches []*schema // of a union
}

type field struct {
	name   string
	id     int // field-id, or -1
	schema *schema
}

// parsed is a schema with its text.
type parsed struct {
	text   []byte
	schema *schema
}

// lastSchema is the schema of the file that was opened last. Most files have the same one.
var lastSchema atomic.Pointer[parsed]

// schemaOf calls parseSchema and caches the last result, because parsing the schema takes longer than reading the rest of a short file.
func schemaOf(text []byte) (s *schema, fixed []*schema, err error) {
	if last := lastSchema.Load(); last != nil && bytes.Equal(last.text, text) {
		return last.schema, nil, nil
	}
	// A schema with fixed types is not cached, because readers modify those types.
	if s, fixed, err = parseSchema(text); err == nil && fixed == nil {
		lastSchema.Store(&parsed{text, s})
	}
	return s, fixed, err
}

// parseSchema parses the schema of a file, whose objects must be records. It also returns the fixed
// types without a logical type.
func parseSchema(text []byte) (s *schema, fixed []*schema, err error) {
	var raw any
	if err := json.Unmarshal(text, &raw); err != nil {
		return nil, nil, malformed("invalid schema: not JSON: %v", err)
	}
	c := compiler{named: make(map[string]*schema)}
	if s, err = c.compile(raw, "", 0); err != nil {
		return nil, nil, err
	}
	if s.kind != kindRecord && !slices.ContainsFunc(s.branches, func(b *schema) bool { return b.kind == kindRecord }) {
		return nil, nil, malformed("invalid schema: top-level type is not a record")
	}
	return s, c.fixed, nil
}

// compiler resolves named types within a schema.
type compiler struct {
	named map[string]*schema
	fixed []*schema
}

func (c *compiler) compile(raw any, namespace string, depth int) (*schema, error) {
	if depth > maxDepth {
		return nil, malformed("invalid schema: nested more than %d levels deep", maxDepth)
	}
	switch v := raw.(type) {
	case string:
		return c.lookup(v, namespace)
	case []any:
		u := &schema{kind: kindUnion}
		for _, branch := range v {
			s, err := c.compile(branch, namespace, depth+1)
			if err != nil {
				return nil, err
			}
			u.branches = append(u.branches, s)
		}
		return u, nil
	case map[string]any:
		return c.compileObject(v, namespace, depth)
	}
	return nil, malformed("invalid schema: a type must be a string, an array or an object")
}

func (c *compiler) compileObject(v map[string]any, namespace string, depth int) (*schema, error) {
	name, isName := v["type"].(string)
	if !isName {
		return c.compile(v["type"], namespace, depth+1)
	}
	switch name {
	case "record", "error":
		s := &schema{kind: kindRecord}
		namespace = c.define(v, namespace, s)
		fields, ok := v["fields"].([]any)
		if !ok {
			return nil, malformed("invalid schema: record without fields")
		}
		names := map[string]bool{}
		for _, raw := range fields {
			f, ok := raw.(map[string]any)
			if !ok {
				return nil, malformed("invalid schema: field is not an object")
			}
			fieldName, ok := f["name"].(string)
			if !ok || names[fieldName] {
				return nil, malformed("invalid schema: field without a unique name")
			}
			names[fieldName] = true
			fs, err := c.compile(f["type"], namespace, depth+1)
			if err != nil {
				return nil, err
			}
			id := -1
			if n, ok := f["field-id"].(float64); ok {
				id = int(n)
			}
			s.fields = append(s.fields, field{fieldName, id, fs})
		}
		return s, nil
	case "enum":
		s := &schema{kind: kindInt, name: "enum"}
		c.define(v, namespace, s)
		return s, nil
	case "fixed":
		size, ok := v["size"].(float64)
		if !ok || size < 0 || size > maxBlockBytes {
			return nil, malformed("invalid schema: fixed type with an invalid size")
		}
		s := &schema{kind: kindFixed, name: typeName("fixed", v), size: uint64(size)}
		c.define(v, namespace, s)
		if v["logicalType"] == nil {
			c.fixed = append(c.fixed, s)
		}
		return s, nil
	case "array", "map":
		k, member := kindArray, "items"
		if name == "map" {
			k, member = kindMap, "values"
		}
		items, err := c.compile(v[member], namespace, depth+1)
		if err != nil {
			return nil, err
		}
		return &schema{kind: k, items: items}, nil
	}
	if s, ok := primitives[name]; ok {
		return &schema{kind: s.kind, name: typeName(name, v)}, nil
	}
	return c.lookup(name, namespace)
}

// typeName returns the name of a primitive type, with its logical type if it has one.
func typeName(name string, v map[string]any) string {
	switch logical, _ := v["logicalType"].(string); logical {
	case "":
		return name
	case "decimal":
		scale, _ := v["scale"].(float64)
		return fmt.Sprintf("%s/decimal(%v)", name, scale)
	default:
		return name + "/" + logical
	}
}

// define registers a named type and returns the namespace for its fields. It must be
// called before the fields are compiled, because they can refer to the type.
func (c *compiler) define(v map[string]any, namespace string, s *schema) string {
	name, _ := v["name"].(string)
	if own, ok := v["namespace"].(string); ok {
		namespace = own
	}
	if dot := strings.LastIndexByte(name, '.'); dot >= 0 {
		namespace, name = name[:dot], name[dot+1:]
	}
	c.named[fullName(name, namespace)] = s
	return namespace
}

func (c *compiler) lookup(name, namespace string) (*schema, error) {
	if s, ok := primitives[name]; ok {
		return s, nil
	}
	if !strings.Contains(name, ".") {
		if s, ok := c.named[fullName(name, namespace)]; ok {
			return s, nil
		}
	}
	if s, ok := c.named[name]; ok {
		return s, nil
	}
	return nil, malformed("invalid schema: reference to an undefined type")
}

func fullName(name, namespace string) string {
	if namespace == "" {
		return name
	}
	return namespace + "." + name
}
