package rows

import (
	"encoding/binary"
	"slices"
	"time"
)

// An INT96 timestamp has the nanoseconds of its day, and then the Julian day.
const (
	julianEpoch = 2440588
	// firstInt96Day is 1900-01-01. For earlier days, Hive and Spark may have used the Julian calendar, or different time zone offsets.
	firstInt96Day = -25567
	// lastInt96Day is 2262-04-10. PyIceberg reads INT96 as nanoseconds, which overflow on the next day.
	lastInt96Day = 106750

	uncertainInt96 = "column %s has an INT96 timestamp that clients read differently: before 1900, after 2262-04-10, or more precise than %s; " +
		"rewrite the file with the engine that reads it correctly"
)

// int96Conversion returns the conversion to a timestamp column. Like Iceberg's clients, it takes the values as UTC.
func (f *file) int96Conversion(c *column) (conversion, error) {
	// Hive shifts the values by writer.time.zone when it reads them, and other clients don't. So accept only UTC.
	for _, pair := range f.footer.KeyValueMetadata {
		if pair.Key == "writer.time.zone" && !slices.Contains([]string{"UTC", "Etc/UTC", "GMT", "Etc/GMT", "Z"}, pair.Value) {
			return nil, refuse("column %s has INT96 timestamps from the time zone %.50q, which clients read differently; "+
				"rewrite the file with the engine that reads it correctly", c.name, pair.Value)
		}
	}
	const day = 24 * time.Hour
	unit := timestampUnit(c.field.Type.Kind)
	return func(dst, value []byte) ([]byte, bool) {
		// Before 1970, some writers count back from the next midnight.
		ofDay, days := time.Duration(readInteger(value[:8])), readInteger(value[8:])-julianEpoch
		sinceEpoch := time.Duration(days)*day + ofDay
		inRange := days >= firstInt96Day && days <= lastInt96Day && ofDay.Abs() < day && sinceEpoch >= firstInt96Day*day
		return binary.LittleEndian.AppendUint64(dst, uint64(sinceEpoch/unit)), inRange && sinceEpoch%unit == 0
	}, nil
}
