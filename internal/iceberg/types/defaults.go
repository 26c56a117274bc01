package types

import (
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// checkDefault checks that raw is a value of type t in the JSON single-value
// serialization.
func checkDefault(t *Type, raw []byte) error {
	if jsonread.IsNull(raw) {
		return nil
	}
	switch t.Kind {
	case KindList:
		return checkArrayDefault(t.Fields[0].Type, t, raw)
	case KindMap:
		return checkMapDefault(t, raw)
	case KindStruct:
		return checkStructDefault(t, raw)
	case KindUnknown, KindVariant, KindGeometry, KindGeography:
		return formaterr.Invalidf("Cannot parse default: type %s only supports null", t)
	}
	if _, ok := t.parseValue(raw); !ok {
		return formaterr.Invalidf("Cannot parse default as a %s value: %s", t, jsonread.Excerpt(raw))
	}
	return nil
}

func checkArrayDefault(elem, t *Type, raw []byte) error {
	c := jsonread.WalkArray(raw)
	for c.Next() {
		if err := checkDefault(elem, c.Value); err != nil {
			return err
		}
	}
	if c.Bad {
		return formaterr.Invalidf("Cannot parse default as a %s value: %s", t, jsonread.Excerpt(raw))
	}
	return nil
}

func checkMapDefault(t *Type, raw []byte) error {
	r := jsonread.Object(raw, "default")
	keys, values := r.Array("keys"), r.Array("values")
	if r.Err != nil || len(keys) != len(values) {
		return formaterr.Invalidf("Cannot parse %s to a map value", jsonread.Excerpt(raw))
	}
	for i := range keys {
		if err := checkDefault(t.Fields[0].Type, keys[i]); err != nil {
			return err
		}
		if err := checkDefault(t.Fields[1].Type, values[i]); err != nil {
			return err
		}
	}
	return nil
}

func checkStructDefault(t *Type, raw []byte) error {
	r := jsonread.Object(raw, "default")
	if r.Err != nil {
		return formaterr.Invalidf("Cannot parse default as a struct value: %s", jsonread.Excerpt(raw))
	}
	for i := range t.Fields {
		if value, ok := r.Optional(strconv.Itoa(t.Fields[i].ID)); ok {
			if err := checkDefault(t.Fields[i].Type, value); err != nil {
				return err
			}
		}
	}
	return nil
}
