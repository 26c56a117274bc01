package types

import "slices"

// ReadableAs reports whether values that old files store as type t can be read as the type to.
func (t *Type) ReadableAs(to *Type) bool {
	switch {
	case t.Kind == to.Kind && t.Kind >= KindStruct, t.Text == to.Text, t.Kind == KindUnknown:
		return true
	case t.Kind == KindDecimal:
		return to.Kind == KindDecimal && t.scale == to.scale && t.length <= to.length
	}
	return slices.Contains(wider[t.Kind], to.Kind)
}

// wider has the types that each type can be changed to.
var wider = map[Kind][]Kind{
	KindInt:   {KindLong},
	KindFloat: {KindDouble},
	KindDate:  {KindTimestamp, KindTimestampNs},
}

// WidensTo is like ReadableAs, but allows only the promotions that all engines support. It excludes date to timestamp, which engines can't read.
func (t *Type) WidensTo(to *Type) bool {
	return t.Text == to.Text && t.Kind == to.Kind || t.Kind != KindDate && to.Kind < KindStruct && t.ReadableAs(to)
}
