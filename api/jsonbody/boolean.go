package jsonbody

import "encoding/json/jsontext"

// Boolean is a JSON boolean, or the string "true" or "false". pg_lake sends such strings, and servers that are written in Java accept them.
type Boolean bool

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (b *Boolean) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	value, err := dec.ReadValue()
	if err != nil || value.Kind() == 'n' { // null changes nothing
		return err
	}
	text := []byte(value)
	if value.Kind() == '"' {
		if text, err = jsontext.AppendUnquote(nil, value); err != nil {
			return err
		}
	}
	if string(text) != "true" && string(text) != "false" {
		return wrongValue[Boolean](dec, kindNames[value.Kind()])
	}
	*b = string(text) == "true"
	return nil
}
