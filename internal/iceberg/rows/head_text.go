package rows

import (
	"encoding/json"
	"math"
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// assembler turns the vectors of a batch into rows of text.
type assembler struct {
	cursors []*leafCursor
	// below maps a field id to the cursors of all leaf columns within that field. A primitive field is its own leaf.
	below map[int][]*leafCursor
	// mismatch is true if the levels of the columns contradict each other.
	mismatch bool
}

// leafCursor is a position in the vector of a column.
type leafCursor struct {
	readBuffers
	column       *column
	entry, value int
}

// continues reports whether the next entry continues a list or map that is nested at the given depth or deeper.
func (c *leafCursor) continues(depth byte) bool {
	return c.entry < len(c.vector.rep) && c.vector.rep[c.entry] >= depth
}

// levels describes the position of a field while a row is assembled. rep and def are the repetition and definition levels that the
// field's parents have reached. depth counts the enclosing lists and maps.
type levels struct{ rep, def, depth byte }

func newAssembler(columns []*column) *assembler {
	a := &assembler{below: map[int][]*leafCursor{}}
	for _, column := range columns {
		c := &leafCursor{column: column}
		a.cursors = append(a.cursors, c)
		for _, f := range column.path {
			a.below[f.ID] = append(a.below[f.ID], c)
		}
	}
	return a
}

// load takes the current batch of a reader, without the deleted rows.
func (a *assembler) load(r *reader, deleted []bool) error {
	for i, c := range a.cursors {
		r.buffers, c.entry, c.value = &c.readBuffers, 0, 0
		v, err := r.read(i)
		if err != nil {
			return err
		}
		v.removeRows(deleted, c.column.maxDef)
	}
	return nil
}

// nextRow returns the next row and its size as JSON.
func (a *assembler) nextRow(fields []types.Field) (row []*string, size int, err error) {
	defer recoverDecoder(&err)
	row = make([]*string, len(fields))
	for i := range fields {
		text := a.appendField(nil, &fields[i], levels{})
		size += len(text) + len(`"",`)
		if text[0] != '"' && !isNull(text) {
			row[i] = new(string(text))
		} else if err := json.Unmarshal(text, &row[i]); err != nil {
			return nil, 0, err
		}
	}
	for _, c := range a.cursors {
		if a.mismatch || c.continues(1) {
			return nil, 0, damaged("the fields of a struct, list or map contradict each other")
		}
	}
	return row, size, nil
}

// appendField appends the next value of a field as JSON.
func (a *assembler) appendField(dst []byte, f *types.Field, at levels) []byte {
	cursors := a.below[f.ID]
	if len(cursors) == 0 { // the type unknown
		return append(dst, "null"...)
	}
	first := cursors[0]
	def := first.vector.def[first.entry]
	if !f.Required {
		if def <= at.def {
			a.consume(cursors, at)
			return append(dst, "null"...)
		}
		at.def++
	}
	switch f.Type.Kind {
	case types.KindStruct:
		return append(a.appendMembers(append(dst, '{'), f.Type.Fields, at), '}')
	case types.KindList:
		return append(a.appendItems(append(dst, '['), f, at), ']')
	case types.KindMap:
		return append(a.appendItems(append(dst, '{'), f, at), '}')
	}
	a.consume(cursors, at)
	first.value++
	return first.column.appendJSON(dst, first.vector.at(first.value-1))
}

func (a *assembler) appendMembers(dst []byte, fields []types.Field, at levels) []byte {
	for i := range fields {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = append(appendQuoted(dst, fields[i].Name), ": "...)
		dst = a.appendField(dst, &fields[i], at)
	}
	return dst
}

// appendItems appends the elements of a list, or the pairs of a map. If a map's key is not a string, appendItems converts the key to a string.
func (a *assembler) appendItems(dst []byte, f *types.Field, at levels) []byte {
	first, fields := a.below[f.ID][0], f.Type.Fields
	if first.vector.def[first.entry] <= at.def {
		a.consume(a.below[f.ID], at)
		return dst
	}
	at.def++
	at.depth++
	for {
		if f.Type.Kind == types.KindMap {
			key := a.appendField(nil, &fields[0], at)
			if key[0] != '"' {
				key = appendQuoted(nil, string(key))
			}
			dst = append(append(dst, key...), ": "...)
		}
		dst = a.appendField(dst, &fields[len(fields)-1], at)
		if !first.continues(at.depth) {
			return dst
		}
		dst, at.rep = append(dst, ", "...), at.depth
	}
}

// consume moves each cursor past one entry, which must have the given levels.
func (a *assembler) consume(cursors []*leafCursor, at levels) {
	for _, c := range cursors {
		a.mismatch = a.mismatch || c.vector.rep[c.entry] != at.rep || c.vector.def[c.entry] != at.def
		c.entry++
	}
}

// appendJSON appends Iceberg's JSON form of a stored value. It writes infinities by name, and large numbers without a needless exponent.
func (c *column) appendJSON(dst, stored []byte) []byte {
	if c.field.Type.IsFloat() {
		switch f := readFloat(stored); {
		case math.IsInf(f, 1):
			return append(dst, `"Infinity"`...)
		case math.IsInf(f, -1):
			return append(dst, `"-Infinity"`...)
		case math.Abs(f) >= 1e6 && math.Abs(f) < 1e15:
			return strconv.AppendFloat(dst, f, 'f', -1, 8*c.width)
		}
	}
	return c.field.Type.AppendValue(dst, c.value(stored))
}

func appendQuoted(dst []byte, text string) []byte {
	quoted, _ := json.Marshal(text) // A string can't fail.
	return append(dst, quoted...)
}
