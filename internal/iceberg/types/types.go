// Package types implements the parts of the format that describe data: types, schemas and their history, values,
// transforms, partition specs, sort orders and expressions. It does not depend on tables, snapshots or commits.
package types

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// Kind is the kind of a type.
type Kind uint8

// The kinds of types in format versions 1 to 3.
const (
	KindBoolean Kind = iota + 1
	KindInt
	KindLong
	KindFloat
	KindDouble
	KindDecimal
	KindDate
	KindTime
	KindTimestamp
	KindTimestamptz
	KindTimestampNs
	KindTimestamptzNs
	KindString
	KindUUID
	KindFixed
	KindBinary
	KindUnknown
	KindVariant
	KindGeometry
	KindGeography
	KindStruct
	KindList
	KindMap
)

// Type is the type of a field. It is immutable.
type Type struct {
	Kind Kind
	// Fields has the fields of a struct, the element of a list, or the key and the value
	// of a map.
	Fields []Field

	Text   string // canonical name of a primitive type
	scale  int    // of a decimal
	length int    // length of a fixed, or precision of a decimal
}

// Field is a field of a struct, the element of a list, or the key or value of a map. For
// lists and maps, Name is element, key or value.
type Field struct {
	ID       int
	Name     string
	Required bool
	Type     *Type
	Doc      *string
	// InitialDefault and WriteDefault are the raw JSON of the default values, or nil. The
	// text is kept because some readers distinguish 1.0 from 1.
	InitialDefault, WriteDefault []byte
}

var simpleTypes = map[string]*Type{
	"boolean":        {Kind: KindBoolean, Text: "boolean"},
	"int":            {Kind: KindInt, Text: "int"},
	"long":           {Kind: KindLong, Text: "long"},
	"float":          {Kind: KindFloat, Text: "float"},
	"double":         {Kind: KindDouble, Text: "double"},
	"date":           {Kind: KindDate, Text: "date"},
	"time":           {Kind: KindTime, Text: "time"},
	"timestamp":      {Kind: KindTimestamp, Text: "timestamp"},
	"timestamptz":    {Kind: KindTimestamptz, Text: "timestamptz"},
	"timestamp_ns":   {Kind: KindTimestampNs, Text: "timestamp_ns"},
	"timestamptz_ns": {Kind: KindTimestamptzNs, Text: "timestamptz_ns"},
	"string":         {Kind: KindString, Text: "string"},
	"uuid":           {Kind: KindUUID, Text: "uuid"},
	"binary":         {Kind: KindBinary, Text: "binary"},
	"unknown":        {Kind: KindUnknown, Text: "unknown"},
	"variant":        {Kind: KindVariant, Text: "variant"},
}

var (
	fixedPattern     = regexp.MustCompile(`^(?i:fixed)\[\s*(\d+)\s*\]$`)
	decimalPattern   = regexp.MustCompile(`^(?i:decimal)\(\s*(\d+)\s*,\s*(\d+)\s*\)$`)
	geometryPattern  = regexp.MustCompile(`^(?i:geometry)\s*(?:\(\s*([^)]*?)\s*\))?$`)
	geographyPattern = regexp.MustCompile(`^(?i:geography)\s*(?:\(\s*([^,)]*?)\s*(?:,\s*(\w*)\s*)?\))?$`)
)

const (
	defaultCRS           = "OGC:CRS84"
	defaultEdgeAlgorithm = "spherical"
)

var edgeAlgorithms = map[string]bool{
	"spherical": true, "vincenty": true, "thomas": true, "andoyer": true, "karney": true,
}

// parsePrimitive parses the name of a primitive type.
func parsePrimitive(name string) (*Type, error) {
	if t, ok := simpleTypes[name]; ok {
		return t, nil
	}
	if t, ok := simpleTypes[strings.ToLower(name)]; ok {
		return t, nil
	}
	if m := fixedPattern.FindStringSubmatch(name); m != nil {
		n, err := strconv.ParseInt(m[1], 10, 32)
		if err != nil {
			return nil, formaterr.Invalidf("Cannot parse type: the length of %s is too large", jsonread.Excerpt([]byte(name)))
		}
		return &Type{Kind: KindFixed, Text: "fixed[" + strconv.FormatInt(n, 10) + "]", length: int(n)}, nil
	}
	if m := decimalPattern.FindStringSubmatch(name); m != nil {
		precision, err := strconv.ParseInt(m[1], 10, 32)
		if err != nil || precision > 38 {
			return nil, formaterr.Invalidf("Decimals with precision larger than 38 are not supported: %s", jsonread.Excerpt([]byte(m[1])))
		}
		scale, err := strconv.ParseInt(m[2], 10, 32)
		if err != nil {
			return nil, formaterr.Invalidf("Cannot parse type: the scale of %s is too large", jsonread.Excerpt([]byte(name)))
		}
		text := "decimal(" + strconv.FormatInt(precision, 10) + ", " + strconv.FormatInt(scale, 10) + ")"
		return &Type{Kind: KindDecimal, Text: text, scale: int(scale), length: int(precision)}, nil
	}
	if m := geometryPattern.FindStringSubmatch(name); m != nil {
		text := "geometry"
		if m[1] != "" && !strings.EqualFold(m[1], defaultCRS) {
			text += "(" + m[1] + ")"
		}
		return &Type{Kind: KindGeometry, Text: text}, nil
	}
	if m := geographyPattern.FindStringSubmatch(name); m != nil {
		crs, algorithm := m[1], strings.ToLower(m[2])
		if algorithm != "" && !edgeAlgorithms[algorithm] {
			return nil, formaterr.Invalidf("Invalid edge interpolation algorithm: %s", jsonread.Excerpt([]byte(m[2])))
		}
		switch {
		case algorithm != "" && algorithm != defaultEdgeAlgorithm:
			if crs == "" {
				crs = defaultCRS
			}
			return &Type{Kind: KindGeography, Text: "geography(" + crs + ", " + algorithm + ")"}, nil
		case crs != "" && !strings.EqualFold(crs, defaultCRS):
			return &Type{Kind: KindGeography, Text: "geography(" + crs + ")"}, nil
		}
		return &Type{Kind: KindGeography, Text: "geography"}, nil
	}
	return nil, formaterr.Invalidf("Cannot parse type string to primitive: %s", jsonread.Excerpt([]byte(name)))
}

// IsPrimitive reports whether the type is primitive, that is, neither nested nor a
// variant.
func (t *Type) IsPrimitive() bool {
	return t.Kind < KindStruct && t.Kind != KindVariant
}

// IsFloat reports whether the type is float or double, the types that can be NaN.
func (t *Type) IsFloat() bool { return t.Kind == KindFloat || t.Kind == KindDouble }

// String returns the name of the type. For nested types it returns only the kind.
func (t *Type) String() string {
	switch t.Kind {
	case KindStruct:
		return "struct"
	case KindList:
		return "list"
	case KindMap:
		return "map"
	}
	return t.Text
}

// minFormatVersion returns the first format version that supports the type.
func (t *Type) minFormatVersion() int {
	switch t.Kind {
	case KindTimestampNs, KindTimestamptzNs, KindUnknown, KindVariant, KindGeometry, KindGeography:
		return 3
	}
	return 1
}

// appendJSON appends the canonical form of the type.
func (t *Type) appendJSON(dst []byte) []byte {
	switch t.Kind {
	case KindStruct:
		dst = append(dst, `{"type":"struct","fields":`...)
		dst = appendFields(dst, t.Fields)
		return append(dst, '}')
	case KindList:
		dst = append(dst, `{"type":"list"`...)
		dst = t.Fields[0].appendNested(dst, "element")
		return append(dst, '}')
	case KindMap:
		dst = append(dst, `{"type":"map"`...)
		dst = t.Fields[0].appendNested(dst, "key")
		dst = t.Fields[1].appendNested(dst, "value")
		return append(dst, '}')
	}
	return jsonread.AppendString(dst, t.Text)
}

// appendNested appends the element, key or value of a list or map. Keys are always
// required and have no key-required member.
func (f *Field) appendNested(dst []byte, role string) []byte {
	dst = jsonread.AppendIntMember(dst, role+"-id", int64(f.ID))
	dst = f.Type.appendJSON(jsonread.AppendName(dst, role))
	if role != "key" {
		dst = strconv.AppendBool(jsonread.AppendName(dst, role+"-required"), f.Required)
	}
	return dst
}

func appendFields(dst []byte, fields []Field) []byte {
	dst = append(dst, '[')
	for i := range fields {
		f := &fields[i]
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, '{')
		dst = jsonread.AppendIntMember(dst, "id", int64(f.ID))
		dst = jsonread.AppendStringMember(dst, "name", f.Name)
		dst = strconv.AppendBool(jsonread.AppendName(dst, "required"), f.Required)
		dst = f.Type.appendJSON(jsonread.AppendName(dst, "type"))
		if f.Doc != nil {
			dst = jsonread.AppendStringMember(dst, "doc", *f.Doc)
		}
		if f.InitialDefault != nil {
			dst = jsonread.AppendRawMember(dst, "initial-default", f.InitialDefault)
		}
		if f.WriteDefault != nil {
			dst = jsonread.AppendRawMember(dst, "write-default", f.WriteDefault)
		}
		dst = append(dst, '}')
	}
	return append(dst, ']')
}

func parseType(raw []byte, depth int) (*Type, error) {
	if depth > maxSchemaDepth {
		return nil, formaterr.Invalidf("Cannot parse type: nested deeper than %d", maxSchemaDepth)
	}
	if name, ok := jsonread.DecodeString(raw); ok {
		return parsePrimitive(name)
	}
	if len(raw) == 0 || raw[0] != '{' {
		return nil, formaterr.Invalidf("Cannot parse type from json: %s", jsonread.Excerpt(raw))
	}
	r := jsonread.Object(raw, "type")
	switch kind := r.String("type"); {
	case r.Err != nil:
		return nil, r.Err
	case kind == "struct":
		return parseStruct(r, depth)
	case kind == "list":
		element := parseNested(r, "element", depth)
		return &Type{Kind: KindList, Fields: []Field{element}}, r.Err
	case kind == "map":
		key := parseNested(r, "key", depth)
		value := parseNested(r, "value", depth)
		return &Type{Kind: KindMap, Fields: []Field{key, value}}, r.Err
	}
	return nil, formaterr.Invalidf("Cannot parse type from json: %s", jsonread.Excerpt(raw))
}

func parseNested(r *jsonread.Reader, role string, depth int) Field {
	f := Field{ID: r.Int(role + "-id"), Name: role, Required: true}
	raw := r.Raw(role)
	if role != "key" {
		f.Required = r.Bool(role + "-required")
	}
	if r.Err == nil {
		f.Type, r.Err = parseType(raw, depth+1)
	}
	return f
}

func parseStruct(r *jsonread.Reader, depth int) (*Type, error) {
	raw := r.Raw("fields")
	if r.Err != nil {
		return nil, r.Err
	}
	elems := r.ToArray("fields", raw)
	t := &Type{Kind: KindStruct, Fields: make([]Field, 0, len(elems))}
	for _, elem := range elems {
		f, err := parseField(elem, depth)
		if err != nil {
			return nil, err
		}
		t.Fields = append(t.Fields, f)
	}
	return t, r.Err
}

func parseField(raw []byte, depth int) (Field, error) {
	r := jsonread.Object(raw, "struct field")
	f := Field{ID: r.Int("id"), Name: r.String("name")}
	typ := r.Raw("type")
	f.Doc = r.OptString("doc")
	f.Required = r.Bool("required")
	if r.Err != nil {
		return f, r.Err
	}
	var err error
	if f.Type, err = parseType(typ, depth+1); err != nil {
		return f, err
	}
	if f.Required && f.Type.Kind == KindUnknown {
		return f, formaterr.Invalidf("Cannot create required field with unknown type: %s", f.Name)
	}
	if f.InitialDefault, err = readDefault(r, "initial-default", f.Type); err != nil {
		return f, err
	}
	f.WriteDefault, err = readDefault(r, "write-default", f.Type)
	return f, err
}

func readDefault(r *jsonread.Reader, name string, t *Type) ([]byte, error) {
	value, ok := r.Optional(name)
	if !ok {
		return nil, nil
	}
	return value, checkDefault(t, value)
}
