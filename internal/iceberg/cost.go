package iceberg

import "bytes"

// The memory for a text is estimated before the text is parsed, so that a node can refuse the text in time.
// TestCostsCoverTheHeap compares the estimates with the real heap.
const (
	// BodyCopies is how many copies of a commit's text a node holds. They include the request body, its compacted and decoded forms, the
	// document and the transaction. Half of the copies are in the Raft log and the state. A node also holds that half for the commits of other
	// nodes.
	BodyCopies = 16
	// FileCopies is how many copies of a metadata file's text a node holds. It is lower than BodyCopies, because a file passes through the Raft
	// log in small parts.
	FileCopies = 3
	// valueBytes is the memory for one value or member while it is parsed, checked and applied.
	valueBytes = 200
	// keptValueBytes is the memory for a value or member that a table keeps after parsing.
	keptValueBytes = 80
	// pathCopies is how many copies of a nested field's path a schema holds. Each path repeats the names of the enclosing fields.
	pathCopies = 4
)

// BodyCost estimates the memory for decoding and committing the JSON of a request or a view. The text may be invalid.
func BodyCost(text []byte) int64 {
	return BodyCopies*int64(len(text)) + measure(text, false).cost(valueBytes)
}

// FileCost estimates the memory for parsing and registering a table's metadata file. The text may be invalid.
func FileCost(text []byte) int64 {
	return FileCopies*int64(len(text)) + measure(text, true).cost(valueBytes)
}

// shape has the properties of a JSON text, besides its length, that decide the memory for decoding it.
type shape struct {
	values int64
	// paths estimates the total length of all field paths. The path of a nested field repeats the names of the enclosing fields. So
	// each JSON object contributes the length of its longest string, multiplied by the number of objects nested in it.
	paths int64
}

func (s shape) cost(perValue int64) int64 { return perValue*s.values + pathCopies*s.paths }

// measure scans a text without validating it. If history is true, measure counts each element of a table's history lists (snapshots,
// logs and statistics) as one value, and only the largest element in full. These elements need little memory, because they are parsed
// one after the other, and only their text is kept.
func measure(text []byte, history bool) (s shape) {
	type object struct{ longest, objectsBefore int64 }
	var (
		open             = make([]object, 0, 16)
		objects          int64
		name             []byte // the last string of the outermost object
		before, greatest int64  // values before the current element of the history, and in the largest one
	)
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			end := closingQuote(text, i)
			if n := len(open); n > 0 {
				open[n-1].longest = max(open[n-1].longest, int64(end-i))
			}
			if len(open) == 1 {
				name = text[i+1 : end]
			}
			i = end
		case ',', '[':
			s.values++
		case '{':
			if len(open) == maxMeasuredDepth {
				return shape{values: int64(len(text))} // no parser takes it
			}
			if len(open) == 1 {
				before = s.values
			}
			s.values++
			objects++
			open = append(open, object{objectsBefore: objects})
		case '}':
			if len(open) == 0 {
				continue
			}
			closed := open[len(open)-1]
			if open = open[:len(open)-1]; len(open) > 0 {
				s.paths += closed.longest * (objects - closed.objectsBefore)
			}
			if history && len(open) == 1 && isHistory(name) {
				greatest, s.values = max(greatest, s.values-before), before
			}
		}
	}
	s.values += greatest
	return s
}

// maxMeasuredDepth is the limit of encoding/json.
const maxMeasuredDepth = 10_000

// closingQuote returns the index of the quote that ends the string at start, or the length of the text.
func closingQuote(text []byte, start int) int {
	for i := start + 1; i < len(text); i++ {
		switch text[i] {
		case '"':
			return i
		case '\\':
			i++
		}
	}
	return len(text)
}

func isHistory(name []byte) bool {
	for l := Snapshots; l <= PartitionStatistics; l++ {
		if bytes.Equal(name, []byte(listNames[l])) {
			return true
		}
	}
	return false
}

// schemaCost estimates the memory of a schema once it is parsed.
func schemaCost(raw []byte) int64 {
	return 2*int64(len(raw)) + measure(raw, false).cost(keptValueBytes)
}

// DecodedBytes estimates the memory that a table takes besides the text of its document.
func (t *Table) DecodedBytes() int64 {
	n := keptValueBytes * int64(len(t.properties)+len(t.refs)+len(t.extra))
	for _, s := range t.schemas {
		if s.IsParsed() {
			n += s.Cost(schemaCost)
		}
	}
	return n
}

// ChangeCost estimates the extra memory that is needed to apply updates to a table. The estimate excludes the memory of the table and of the
// updates themselves. It does not depend on the table's history.
func (t *Table) ChangeCost(ups []Update) int64 {
	all := false
	for _, u := range ups {
		all = all || u.action == "add-schema" || u.action == "set-current-schema"
	}
	return t.headCost(all)
}

func (t *Table) headCost(allSchemas bool) int64 {
	n := valueBytes * int64(len(t.properties)+len(t.refs)+len(t.extra))
	for name, value := range t.properties {
		n += BodyCopies * int64(len(name)+len(value))
	}
	for _, ref := range t.refs {
		n += BodyCopies * int64(len(ref.name))
	}
	for _, k := range t.encryptionKeys {
		n += FileCopies * int64(len(k.raw))
	}
	for _, s := range t.specs {
		n += BodyCopies * int64(len(s.JSON()))
	}
	for _, o := range t.sortOrders {
		n += BodyCopies * int64(len(o.JSON()))
	}
	for _, s := range t.schemas {
		if n += int64(len(s.JSON())); allSchemas || s.ID() == t.currentSchemaID {
			n += s.Cost(schemaCost)
		}
	}
	return n
}

// TextBytes returns the size of a table's lists, which is about that of its document.
func (t *Table) TextBytes() int64 {
	n := 0
	for l := range t.lists {
		for _, c := range t.lists[l].chunks {
			n += len(c.text)
		}
	}
	return int64(n)
}
