package types

// Checkable reports whether the bounds of a file's column can contradict the file's partition value. The check needs bounds that
// are actual values of rows, so it is limited to integers, dates and timestamps. Writers shorten the bounds of strings. An identity
// transform is not checkable, because readers take the column's value from the partition.
func (t Transform) Checkable() bool {
	switch {
	case t.Identity():
		return false
	case t.source.Kind == KindInt, t.source.Kind == KindLong:
		return true
	}
	// ORC rounds the bounds of timestamps to milliseconds, which changes their bucket, but not their hour.
	return t.source.HasDate() && !t.IsBucket()
}

// Contradicts reports whether a bound of a file's column belongs to another partition. The transform must be Checkable.
func (t Transform) Contradicts(partition, bound Value) bool {
	expected := t.apply(bound)
	switch {
	case expected == partition:
		return false
	case bound.high >= 0 || t.IsBucket():
		return true
	case t.source.HasDate(): // Iceberg 0.10 rounded times before 1970 up, and readers allow for that.
		return partition.high != expected.high+1
	}
	// Truncating the lowest integers can underflow and give a positive value. Whether it does depends on the writer, and on the
	// column's type when the file was written. So a positive value is no contradiction.
	return partition.high <= 0 && expected.high <= 0
}
