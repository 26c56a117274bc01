package wire

import (
	"encoding/json"
	"slices"
	"strconv"
)

// object builds JSON objects without reflection. It is used for responses that are long or frequent.
type object struct{ dst []byte }

func (o *object) begin() { o.dst = append(o.dst, '{') }
func (o *object) end()   { o.dst = append(o.dst, '}') }

// separate appends a comma, unless the next member is the first of its object. It also appends a comma to an empty buffer: an empty buffer
// means that the object's first members were written elsewhere.
func (o *object) separate() {
	if len(o.dst) == 0 || o.dst[len(o.dst)-1] != '{' {
		o.dst = append(o.dst, ',')
	}
}

// name appends the key of a JSON member. The caller appends the value.
func (o *object) name(name string) {
	o.separate()
	o.dst = append(append(append(o.dst, '"'), name...), `":`...)
}

func (o *object) raw(name string, value []byte) {
	o.name(name)
	o.dst = append(o.dst, value...)
}

func (o *object) text(name, value string) {
	o.name(name)
	o.quote(value)
}

// quote appends a string.
func (o *object) quote(s string) {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			quoted, _ := json.Marshal(s) // a string can always be written
			o.dst = append(o.dst, quoted...)
			return
		}
	}
	o.dst = append(append(append(o.dst, '"'), s...), '"')
}

// texts appends a member with the given name. The member's value is a JSON object that maps strings to strings.
func (o *object) texts(name string, values map[string]string) {
	o.name(name)
	o.begin()
	keys := make([]string, 0, 16)
	for key := range values {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	for _, key := range keys {
		o.separate()
		o.quote(key)
		o.dst = append(o.dst, ':')
		o.quote(values[key])
	}
	o.end()
}

// number appends an integer member. It omits a negative value, which means unknown.
func (o *object) number(name string, value int64) {
	if value >= 0 {
		o.name(name)
		o.dst = strconv.AppendInt(o.dst, value, 10)
	}
}

func (o *object) list(name string, length int, item func(i int)) {
	o.name(name)
	o.dst = append(o.dst, '[')
	for i := range length {
		if i > 0 {
			o.dst = append(o.dst, ',')
		}
		item(i)
	}
	o.dst = append(o.dst, ']')
}
