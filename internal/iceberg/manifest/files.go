package manifest

import (
	"encoding/binary"
	"io"
	"sort"
	"unsafe"
)

// Number is an integer that each file of a manifest has. It is -1 if it is unknown.
type Number uint8

// The numbers.
const (
	Content        Number = iota // 0 data, 1 position deletes, 2 equality deletes
	Added                        // 1 if SnapshotID added the file, 0 if an earlier one did
	SnapshotID                   // of the entry
	SequenceNumber               // of the data
	Records
	Size
	SortOrderID
	FirstRowID
	ContentOffset
	ContentSize
	Partition // index of the partition; neighbours with equal values share it
	numNumbers
)

// Text is a string or a list that each file of a manifest has.
type Text uint8

// The texts. SplitOffsets and EqualityIDs are lists.
const (
	Path Text = iota
	Format
	KeyMetadata
	ReferencedFile
	SplitOffsets
	EqualityIDs
	numTexts
)

// Count is a statistic of a column in a file.
type Count uint8

// The counts.
const (
	ColumnSize Count = iota
	ValueCount
	NullCount
	NaNCount
	numCounts
)

// Manifest has the data files or delete files of a manifest, without removed ones. It is
// immutable, safe for concurrent use and compact, so that it can be cached.
type Manifest struct {
	SpecID int

	files      int
	data       string // of all columns
	prefix     string // of all paths
	numbers    [numNumbers]numbers
	texts      [numTexts]texts
	partitions []partitionField
	columns    []Column // ordered by id
}

type partitionField struct {
	id     int
	avro   string
	values texts // by partition
}

// Column has the statistics of a table's column.
type Column struct {
	ID     int
	counts [numCounts]numbers
	bounds [2]texts
}

// Read reads a manifest. The entry of the manifest list has the values that the files of
// the manifest inherit.
func Read(r io.Reader, f *File) (*Manifest, error) {
	return ReadWithin(r, f, func(int) error { return nil })
}

// ReadWithin is Read with a budget: it calls reserve for each further amount of memory, and stops if that fails.
func ReadWithin(r io.Reader, f *File, reserve func(bytes int) error) (*Manifest, error) {
	b := newBuilder(f)
	b.reserve = reserve
	for _, err := range readObjects(r, b.readEntry) {
		if err != nil {
			return nil, err
		}
	}
	return b.manifest(), nil
}

// Bytes returns the memory size.
func (m *Manifest) Bytes() int {
	return int(unsafe.Sizeof(*m)) + len(m.data) + len(m.prefix) +
		len(m.partitions)*int(unsafe.Sizeof(partitionField{})) + len(m.columns)*int(unsafe.Sizeof(Column{}))
}

// Len returns the number of files.
func (m *Manifest) Len() int { return m.files }

// Number returns a number of file i.
func (m *Manifest) Number(n Number, i int) int64 { return m.numbers[n].at(m.data, i) }

// Text returns a text of file i, or false if it has none.
func (m *Manifest) Text(t Text, i int) (string, bool) {
	text, ok := m.texts[t].at(m.data, i)
	if t == Path {
		return m.prefix + text, ok
	}
	return text, ok
}

// List returns a list of file i, or nil if it has none.
func (m *Manifest) List(t Text, i int) []int64 {
	text, ok := m.texts[t].at(m.data, i)
	if !ok {
		return nil
	}
	list := []int64{}
	for raw := []byte(text); len(raw) > 0; {
		v, n := binary.Varint(raw)
		list, raw = append(list, v), raw[n:]
	}
	return list
}

// PartitionField returns the index of the partition field with an id, or -1. Some writers
// omit the ids; then the position in the partition spec determines the field.
func (m *Manifest) PartitionField(id, position int) int {
	for i, p := range m.partitions {
		if p.id == id {
			return i
		}
	}
	if position < len(m.partitions) && m.partitions[position].id < 0 {
		return position
	}
	return -1
}

// PartitionType returns the Avro type of a partition field's values, with its logical type and
// the scale of a decimal: "int", "long/timestamp-millis", "fixed/decimal(2)". It is "" if all
// values are null.
func (m *Manifest) PartitionType(field int) string { return m.partitions[field].avro }

// PartitionValue returns the value of a field in a partition, or false for null. Numbers are
// little-endian, as in the binary single-value form.
func (m *Manifest) PartitionValue(field, partition int) (string, bool) {
	return m.partitions[field].values.at(m.data, partition)
}

// Column returns the statistics of a column, or nil if there are none.
func (m *Manifest) Column(id int) *Column {
	i := sort.Search(len(m.columns), func(i int) bool { return m.columns[i].ID >= id })
	if i == len(m.columns) || m.columns[i].ID != id {
		return nil
	}
	return &m.columns[i]
}

// Count returns a statistic of a column in file i, or -1 if it is unknown.
func (m *Manifest) Count(c *Column, n Count, i int) int64 { return c.counts[n].at(m.data, i) }

// Bounds returns the bounds of a column in file i in the binary single-value form.
func (m *Manifest) Bounds(c *Column, i int) (lower, upper string, hasLower, hasUpper bool) {
	lower, hasLower = c.bounds[0].at(m.data, i)
	upper, hasUpper = c.bounds[1].at(m.data, i)
	return lower, upper, hasLower, hasUpper
}
