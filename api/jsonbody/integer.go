package jsonbody

import (
	"encoding/json/jsontext"
	"math"
	"strconv"
	"strings"
)

// Integer is an integer in any notation of JSON. Some clients only have floating point
// numbers and write 17.0 or 1.7e1.
type Integer int64

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (n *Integer) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	raw, err := dec.ReadValue()
	if err != nil || raw.Kind() == 'n' { // null changes nothing
		return err
	}
	if raw.Kind() != '0' {
		return wrongValue[Integer](dec, kindNames[raw.Kind()])
	}
	value, ok := parseInteger(string(raw))
	if !ok {
		return wrongValue[Integer](dec, "number "+string(raw))
	}
	*n = Integer(value)
	return nil
}

// parseInteger parses a JSON number without losing digits. ok is false if the number has a fraction or needs more than 64 bits.
func parseInteger(text string) (value int64, ok bool) {
	sign := ""
	if text[0] == '-' {
		sign, text = "-", text[1:]
	}
	scale := 0
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		n, err := strconv.Atoi(text[i+1:])
		if err != nil {
			// The exponent is too large to parse, so only its sign matters.
			n = math.MaxInt32
			if text[i+1] == '-' {
				n = -n
			}
		}
		text, scale = text[:i], n
	}
	whole, fraction, _ := strings.Cut(text, ".")
	scale -= len(fraction)
	digits := strings.TrimLeft(whole+fraction, "0")
	significant := strings.TrimRight(digits, "0")
	scale += len(digits) - len(significant)
	const most = 19 // digits of the largest int64
	switch {
	case significant == "":
		return 0, true
	case scale < 0 || scale > most || len(significant)+scale > most:
		return 0, false
	}
	value, err := strconv.ParseInt(sign+significant+strings.Repeat("0", scale), 10, 64)
	return value, err == nil
}

// Natural returns the value of a field that must not be negative.
func (n Integer) Natural(field string) (uint64, error) {
	if n < 0 {
		return 0, Fault(field, "must be 0 or more")
	}
	return uint64(n), nil
}
