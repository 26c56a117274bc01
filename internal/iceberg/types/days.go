package types

// HasDate reports whether the type is a date or a timestamp.
func (t *Type) HasDate() bool { return t.perDay() > 0 }

// Day returns the day of a date or timestamp, counted from 1970.
func (t *Type) Day(v Value) int64 { return floorDiv(v.high, t.perDay()) }
