package rows

import (
	"slices"
	"strings"

	"github.com/parquet-go/parquet-go/format"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// maxShreddedBytes limits the memory for the leaves of one shredded variant. DuckDB writes two leaves for each distinct key, and
// each of them has a level for each row.
const maxShreddedBytes = 256 << 20

// shreddedReader reads the leaves of a shredded variant in one file, as Parquet's VariantShredding.md describes them.
type shreddedReader struct {
	root     *shreddedValue
	metadata *node
	// leaves has all leaves except the metadata. The leaves of each group are adjacent.
	leaves []*shreddedLeaf
	// names has the names of the shredded fields at all depths.
	names map[string]*shreddedName
	// rebuilt counts the variants whose names were looked up.
	rebuilt int64
}

// shreddedName is the position of a name in the metadata of one variant. It is valid while rebuilt equals that of the reader.
type shreddedName struct {
	text    string
	id      uint32
	rebuilt int64
}

// shreddedValue is a group with the children value and typed_value: the variant itself, a field of an object, or the element of an array.
type shreddedValue struct {
	group *node
	name  *shreddedName // only of a field
	// value and typed are nil if the group lacks that child.
	value *shreddedLeaf
	typed *node
	// leaves has all leaves of the group, and typedLeaves those of typed_value.
	leaves, typedLeaves []*shreddedLeaf

	// The type of typed_value sets one of encode, element and fields. fields is ordered by name.
	encode  conversion
	element *shreddedValue
	fields  []*shreddedValue
}

// shreddedLeaf is a leaf with a position in its current batch.
type shreddedLeaf struct {
	node         *node
	chunk        chunkReader
	vector       vector
	entry, value int
	// memory is the size of the buffers of chunk and vector after the last read.
	memory int
}

func newShreddedReader(group *node, parts variantParts) (r *shreddedReader, err error) {
	r = &shreddedReader{metadata: parts.metadata, names: map[string]*shreddedName{}}
	r.root, err = r.addValue(group, parts)
	if err != nil {
		return nil, err
	}
	return r, nil
}

func (r *shreddedReader) addLeaf(n *node) *shreddedLeaf {
	leaf := &shreddedLeaf{node: n}
	r.leaves = append(r.leaves, leaf)
	return leaf
}

func (r *shreddedReader) addValue(group *node, parts variantParts) (*shreddedValue, error) {
	s := &shreddedValue{group: group, typed: parts.typed}
	first := len(r.leaves)
	if parts.value != nil {
		s.value = r.addLeaf(parts.value)
	}
	firstTyped := len(r.leaves)
	if s.typed != nil {
		if err := r.addTyped(s); err != nil {
			return nil, err
		}
	}
	s.leaves, s.typedLeaves = r.leaves[first:], r.leaves[firstTyped:]
	return s, nil
}

func (r *shreddedReader) addTyped(s *shreddedValue) (err error) {
	switch {
	case s.typed.children == nil:
		r.addLeaf(s.typed)
		s.encode, err = newVariantEncoder(s.typed)
	case s.typed.kind() == types.KindList:
		s.element, err = r.addElement(s.typed)
	case s.typed.isAnnotated():
		err = unknownVariantLayout("a %s is a group, but neither an object nor a list", typedPart)
	default:
		s.fields, err = r.addFields(s.typed)
	}
	return err
}

func (r *shreddedReader) addElement(list *node) (*shreddedValue, error) {
	members, err := list.members()
	if err != nil {
		return nil, err
	}
	return r.addMember(members[0])
}

func (r *shreddedReader) addFields(object *node) (fields []*shreddedValue, err error) {
	groups := slices.SortedFunc(slices.Values(object.children), func(a, b *node) int { return strings.Compare(a.Name, b.Name) })
	for i, group := range groups {
		if i > 0 && group.Name == groups[i-1].Name {
			return nil, unknownVariantLayout("an object has the same shredded field twice")
		}
		field, err := r.addMember(group)
		if err != nil {
			return nil, err
		}
		if r.names[group.Name] == nil {
			r.names[group.Name] = &shreddedName{text: group.Name}
		}
		field.name = r.names[group.Name]
		fields = append(fields, field)
	}
	return fields, nil
}

// addMember adds a field or an element. The specification makes its group required, but DuckDB makes it optional.
func (r *shreddedReader) addMember(group *node) (*shreddedValue, error) {
	parts, err := partsOf(group)
	if err != nil {
		return nil, err
	}
	if parts.metadata != nil || group.isAnnotated() || group.RepetitionType.V == format.Repeated {
		return nil, unknownVariantLayout("a shredded field or element is annotated, repeated or has its own metadata")
	}
	return r.addValue(group, parts)
}

// open begins to read a row group. The leaves use no pool of pages, because each page would grow to the size of the largest leaf.
func (r *shreddedReader) open(src *source, group *format.RowGroup) error {
	buffers := 0
	for _, leaf := range r.leaves {
		leaf.vector, leaf.memory = vector{}, 0
		if err := leaf.chunk.open(src, leaf.node, group, nil); err != nil {
			return err
		}
		buffers += leaf.chunk.memory()
	}
	return r.checkMemory(buffers) // The first parts of all leaves are read together.
}

func (r *shreddedReader) checkMemory(bytes int) error {
	if bytes > maxShreddedBytes {
		return refuse("the variant is shredded into %d columns, which need more than %d MiB of memory; write these rows again in smaller files",
			len(r.leaves), maxShreddedBytes>>20)
	}
	return nil
}

func (r *shreddedReader) checkEnd() error {
	for _, leaf := range r.leaves {
		if err := leaf.chunk.checkEnd(); err != nil {
			return err
		}
	}
	return nil
}

// read replaces the values of v, which is the next batch of the metadata, by the variants' unshredded values. It uses the memory of spare,
// and returns the size of the vectors that it has read.
func (r *shreddedReader) read(v *vector, rows int, deleted []bool, spare *values) (size int, err error) {
	memory := 0
	for _, leaf := range r.leaves {
		memory += leaf.memory
	}
	for _, leaf := range r.leaves {
		if err := leaf.chunk.read(&leaf.vector, rows); err != nil {
			return 0, err
		}
		leaf.entry, leaf.value = 0, 0
		size += leaf.vector.size()
		memory -= leaf.memory
		leaf.memory = leaf.chunk.memory() + cap(leaf.vector.rep) + cap(leaf.vector.def) + leaf.vector.memory()
		memory += leaf.memory
		if err := r.checkMemory(memory); err != nil {
			return 0, err
		}
	}
	if err := r.rebuildBatch(v, deleted, spare); err != nil {
		return 0, err
	}
	v.values, *spare = *spare, v.values
	return size, nil
}
