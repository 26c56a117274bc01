package manifest

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// The status of a manifest entry.
const (
	statusExisting = iota
	statusAdded
	statusDeleted
)

// builder collects the columns of a manifest.
type builder struct {
	list *File
	// reserve requests more memory. The field reserved counts the bytes requested so far.
	reserve  func(bytes int) error
	reserved int
	// entry and file receive the fields of the current entry.
	entry, file fields
	status      int64
	current     [numNumbers]int64
	strings     [numTexts][]byte

	files, bytes int
	nextRowID    int64
	numbers      [numNumbers][]int64
	texts        [numTexts]textList
	partitions   []partitionList
	partition    int64 // index of the last partition, or -1
	columns      []*columnList
	byID         map[int64]int // index of a column
	expected     int           // index of the column that probably comes next
}

type partitionList struct {
	id     int
	avro   string
	values textList
}

type columnList struct {
	id     int64
	counts [numCounts][]int64
	bounds [2]textList
}

func newBuilder(f *File) *builder {
	b := &builder{list: f, byID: map[int64]int{}, nextRowID: -1, partition: -1}
	if f.FirstRowID != nil && !f.Deletes {
		b.nextRowID = *f.FirstRowID
	}
	n, t := &b.current, &b.strings
	b.entry = fields{"status": &b.status, "snapshot_id": &n[SnapshotID], "sequence_number": &n[SequenceNumber], "data_file": b.readFile}
	b.file = fields{
		"content": &n[Content], "record_count": &n[Records], "file_size_in_bytes": &n[Size], "sort_order_id": &n[SortOrderID],
		"first_row_id": &n[FirstRowID], "content_offset": &n[ContentOffset], "content_size_in_bytes": &n[ContentSize], "partition": b.readPartition,
		"file_path": &t[Path], "file_format": &t[Format], "key_metadata": &t[KeyMetadata], "referenced_data_file": &t[ReferencedFile],
		"split_offsets": readList(&t[SplitOffsets]), "equality_ids": readList(&t[EqualityIDs]),
		"column_sizes": b.readCounts(ColumnSize), "value_counts": b.readCounts(ValueCount),
		"null_value_counts": b.readCounts(NullCount), "nan_value_counts": b.readCounts(NaNCount),
		"lower_bounds": b.readBounds(0), "upper_bounds": b.readBounds(1),
	}
	return b
}

// readEntry reads an entry and adds it, unless the file was removed.
func (b *builder) readEntry(d *decoder, s *schema) (struct{}, error) {
	for i := range b.current {
		b.current[i] = -1
	}
	b.status, b.current[Content], b.current[SnapshotID], b.strings = -1, 0, b.list.SnapshotID, [numTexts][]byte{}
	begin := d.pos
	if err := d.readFields(s, b.entry); err != nil || b.status == statusDeleted {
		return struct{}{}, err
	}
	b.bytes += d.pos - begin
	return struct{}{}, cmp.Or(b.add(), b.checkMemory())
}

func (b *builder) readFile(d *decoder, s *schema) error {
	switch b.status {
	case statusExisting, statusAdded:
		return d.readFields(s, b.file)
	case statusDeleted:
		return d.skipValue(s)
	}
	return malformed("entry has no valid status before its data_file")
}

// add adds the current entry, which inherits values from the manifest list.
func (b *builder) add() error {
	e := &b.current
	if len(b.strings[Path]) == 0 {
		return malformed("entry has no data_file.file_path")
	}
	if e[SequenceNumber] < 0 {
		if b.status != statusAdded && b.list.SequenceNumber > 0 {
			return malformed("entry of an existing file has no sequence_number")
		}
		e[SequenceNumber] = b.list.SequenceNumber
	}
	switch {
	case b.nextRowID < 0:
		e[FirstRowID] = -1
	case e[FirstRowID] < 0:
		e[FirstRowID] = b.nextRowID
		b.nextRowID += max(e[Records], 0)
	}
	e[Added] = b.status
	for i, n := range e {
		b.numbers[i] = append(b.numbers[i], n)
	}
	for i, text := range b.strings {
		b.texts[i].add(text)
	}
	b.files++
	return nil
}

// checkMemory limits the memory for the columns. Each value of a column takes up to 8 bytes.
func (b *builder) checkMemory() error {
	perFile := 8 * (int(numNumbers) + int(numTexts) + len(b.partitions) + len(b.columns)*(int(numCounts)+2))
	needed := b.bytes + b.files*perFile + 512*len(b.columns)
	if more := needed - b.reserved; more >= 256<<10 {
		b.reserved = needed
		if err := b.reserve(more); err != nil {
			return err
		}
	}
	return checkMemory(needed)
}

func readList(text *[]byte) func(*decoder, *schema) error {
	return func(d *decoder, s *schema) error {
		return d.readItems(s, func(s *schema) error {
			n := int64(-1)
			err := d.readInteger(s, &n)
			if err == nil && n < 0 {
				return malformed("list has an item that is null or negative")
			}
			*text = binary.AppendVarint(*text, n)
			return err
		})
	}
}

// column returns the column with the given id. It first tries the column after the previous one, because files
// usually have the same columns in the same order.
func (b *builder) column(id int64) (*columnList, error) {
	if b.expected >= len(b.columns) || b.columns[b.expected].id != id {
		i, ok := b.byID[id]
		if !ok {
			i = len(b.columns)
			b.byID[id] = i
			b.columns = append(b.columns, &columnList{id: id})
			if err := b.checkMemory(); err != nil {
				return nil, err
			}
		}
		b.expected = i
	}
	b.expected++
	return b.columns[b.expected-1], nil
}

// readPairs returns a function that reads a map with column ids as keys. Avro stores such a map as an array of records, each with a key and a
// value.
func (b *builder) readPairs(add func(d *decoder, c *columnList, s *schema) error) func(*decoder, *schema) error {
	return func(d *decoder, s *schema) error {
		b.expected = 0
		return d.readItems(s, func(s *schema) error {
			s, err := d.unionBranch(s)
			if err != nil || s.kind == kindNull {
				return err
			}
			if s.kind != kindRecord || len(s.fields) != 2 || s.fields[0].name != "key" || s.fields[1].name != "value" {
				return malformed("expected records with a key and a value")
			}
			id := int64(-1) // no column has this id
			if err := d.readInteger(s.fields[0].schema, &id); err != nil {
				return err
			}
			c, err := b.column(id)
			if err != nil {
				return err
			}
			return add(d, c, s.fields[1].schema)
		})
	}
}

func (b *builder) readCounts(n Count) func(*decoder, *schema) error {
	return b.readPairs(func(d *decoder, c *columnList, s *schema) error {
		count := int64(-1)
		err := d.readInteger(s, &count)
		if len(c.counts[n]) <= b.files {
			c.counts[n] = append(pad(c.counts[n], b.files), count)
		}
		return err
	})
}

func (b *builder) readBounds(i int) func(*decoder, *schema) error {
	return b.readPairs(func(d *decoder, c *columnList, s *schema) error {
		bound, err := d.readValue(s)
		if l := &c.bounds[i]; len(l.index) <= b.files {
			l.index = pad(l.index, b.files)
			l.add(bound)
		}
		return err
	})
}

// pad adds unknown values until the column has n of them.
func pad[N int32 | int64](values []N, n int) []N {
	for len(values) < n {
		values = append(values, -1)
	}
	return values
}

// readPartition reads the partition values of an entry. If the previous entry is in the same partition, the values are not stored again.
func (b *builder) readPartition(d *decoder, s *schema) error {
	s, err := d.unionBranch(s)
	if err != nil || s.kind == kindNull {
		return err
	}
	if b.partitions == nil {
		b.partitions = make([]partitionList, len(s.fields))
	}
	if s.kind != kindRecord || len(s.fields) != len(b.partitions) {
		return malformed("expected a record with %d fields", len(b.partitions))
	}
	partition := b.partition
	same := partition >= 0
	for i, f := range s.fields {
		if err := b.partitions[i].read(d, f); err != nil {
			return err
		}
		l := &b.partitions[i].values
		same = same && l.index[partition] == l.index[partition+1]
	}
	if !same {
		b.partition++
		b.current[Partition] = b.partition
		return nil
	}
	b.current[Partition] = partition
	for i := range b.partitions {
		l := &b.partitions[i].values
		l.index = l.index[:partition+1]
	}
	return nil
}

// read adds a value of the field. All values must have the same type.
func (l *partitionList) read(d *decoder, f field) error {
	s, err := d.unionBranch(f.schema)
	if err != nil {
		return err
	}
	if s.kind != kindNull {
		if l.avro != "" && l.avro != s.name {
			return malformed("partition field has values of several types")
		}
		l.avro = s.name
	}
	value, err := d.readValue(s)
	l.id = f.id
	l.values.add(value)
	return err
}

// manifest packs the columns.
func (b *builder) manifest() *Manifest {
	var p packer
	m := &Manifest{SpecID: b.list.SpecID, files: b.files}
	for i := range b.numbers {
		m.numbers[i] = packNumbers(&p, b.numbers[i])
	}
	m.prefix = b.texts[Path].cutPrefix()
	for i := range b.texts {
		m.texts[i] = p.texts(&b.texts[i], b.files)
	}
	for i := range b.partitions {
		m.partitions = append(m.partitions, partitionField{b.partitions[i].id, b.partitions[i].avro, p.texts(&b.partitions[i].values, 0)})
	}
	slices.SortFunc(b.columns, func(x, y *columnList) int { return cmp.Compare(x.id, y.id) })
	m.columns = make([]Column, len(b.columns))
	for i, c := range b.columns {
		m.columns[i].ID = int(c.id)
		for n := range c.counts {
			m.columns[i].counts[n] = packNumbers(&p, pad(c.counts[n], b.files))
		}
		for n := range c.bounds {
			m.columns[i].bounds[n] = p.texts(&c.bounds[n], b.files)
		}
	}
	m.data = string(p.data)
	return m
}
