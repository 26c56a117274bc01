package iceberg

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

const (
	maxFormatVersion     = 3
	defaultFormatVersion = 2
	noSnapshot           = int64(-1)
)

// head holds a table's document without its growing arrays.
type head struct {
	small              bool // schemas and other members that rarely change are stored as parts
	formatVersion      int
	uuid               string // optional in version 1
	location           string
	lastSequenceNumber int64
	lastUpdatedMs      int64
	lastColumnID       int
	currentSchemaID    int
	schemas            []*types.Schema
	defaultSpecID      int
	specs              []*types.PartitionSpec
	lastPartitionID    int
	defaultSortOrderID int
	sortOrders         []*types.SortOrder
	properties         map[string]string // shared between versions: copy before writing
	currentSnapshotID  int64
	refs               []namedRef // ordered by name
	hasRefs            bool
	encryptionKeys     []encryptionKey
	nextRowID          int64
	extra              []jsonread.Member // unknown members
}

// headNames are the known members of a document. The last four exist only in some format versions. In a document of another version
// they are dropped, because commits would not keep them up to date.
var headNames = []string{
	"format-version", "table-uuid", "location", "last-updated-ms", "last-column-id",
	"current-schema-id", "schemas", "default-spec-id", "partition-specs", "last-partition-id",
	"default-sort-order-id", "sort-orders", "properties", "current-snapshot-id", "refs", "encryption-keys",
	"snapshots", "snapshot-log", "metadata-log", "statistics", "partition-statistics",
	"schema", "partition-spec", "last-sequence-number", "next-row-id",
}

// readHead reads a head. It parses each schema with the given function: ParseSchema for
// documents of clients, StoredSchema for stored documents.
func readHead(r *jsonread.Reader, schema func([]byte) (*types.Schema, error)) (*head, error) {
	h := &head{formatVersion: r.Int("format-version")}
	switch {
	case r.Err != nil:
		return nil, r.Err
	case h.formatVersion > maxFormatVersion:
		return nil, formaterr.Unsupportedf("Cannot read unsupported version %d", h.formatVersion)
	case h.formatVersion < 1:
		return nil, formaterr.Invalidf("Invalid format version: %d", h.formatVersion)
	}
	if uuid := r.OptString("table-uuid"); uuid != nil {
		h.uuid = *uuid
	}
	h.location = trimLocation(r.String("location"))
	h.lastUpdatedMs = r.Long("last-updated-ms")
	h.lastColumnID = r.Int("last-column-id")
	if h.formatVersion > 1 {
		h.lastSequenceNumber = r.Long("last-sequence-number")
	}
	if h.formatVersion > 2 {
		h.nextRowID = r.Long("next-row-id")
	}
	h.properties = map[string]string{}
	if properties, ok := r.Optional("properties"); ok {
		h.properties = r.ToStringMap("properties", properties)
	}
	h.readSchemas(r, schema)
	h.readSpecs(r)
	h.readSortOrders(r)
	h.encryptionKeys = jsonread.ParseElements(r, r.OptArray("encryption-keys"), parseEncryptionKey)
	h.readRefs(r)
	h.extra = r.Others(headNames)
	if r.Err != nil {
		return nil, r.Err
	}
	return h, h.check()
}

func (h *head) readRefs(r *jsonread.Reader) {
	h.currentSnapshotID = noSnapshot
	if id := r.OptLong("current-snapshot-id"); id != nil && *id >= 0 {
		h.currentSnapshotID = *id
	}
	if refs, ok := r.Optional("refs"); ok {
		h.hasRefs = true
		h.refs, r.Err = parseRefs(refs)
	}
}

// check checks the consistency of the head's members.
func (h *head) check() error {
	switch {
	case h.uuid == "" && h.formatVersion > 1:
		return formaterr.Invalidf("UUID is required in format v%d", h.formatVersion)
	case h.location == "":
		return formaterr.Invalidf("Table location is required in format v%d", h.formatVersion)
	case len(h.specs) == 0:
		return formaterr.Invalidf("Partition specs cannot be null or empty")
	case len(h.sortOrders) == 0:
		return formaterr.Invalidf("Sort orders cannot be null or empty")
	case h.lastSequenceNumber < 0:
		return formaterr.Invalidf("Invalid last-sequence-number (cannot be negative): %d", h.lastSequenceNumber)
	case h.nextRowID < 0:
		return formaterr.Invalidf("Invalid next-row-id (cannot be negative): %d", h.nextRowID)
	case h.lastColumnID < 0:
		return formaterr.Invalidf("Invalid last-column-id (cannot be negative): %d", h.lastColumnID)
	case h.currentSchema() == nil:
		return formaterr.Invalidf("Cannot find schema with current-schema-id=%d from schemas", h.currentSchemaID)
	case h.spec(h.defaultSpecID) == nil:
		return formaterr.Invalidf("Cannot find partition spec with default-spec-id=%d from partition-specs", h.defaultSpecID)
	case h.sortOrder(h.defaultSortOrderID) == nil:
		return formaterr.Invalidf("Cannot find sort order with default-sort-order-id=%d from sort-orders", h.defaultSortOrderID)
	}
	if id, twice := firstDuplicate(h.schemas, func(s *types.Schema) int { return s.ID() }); twice {
		return formaterr.Invalidf("Multiple schemas with id %d", id)
	}
	if id, twice := firstDuplicate(h.specs, func(s *types.PartitionSpec) int { return s.ID }); twice {
		return formaterr.Invalidf("Multiple partition specs with id %d", id)
	}
	if id, twice := firstDuplicate(h.sortOrders, func(o *types.SortOrder) int { return o.ID }); twice {
		return formaterr.Invalidf("Multiple sort orders with id %d", id)
	}
	return nil
}

func firstDuplicate[E any](elems []E, id func(E) int) (int, bool) {
	seen := make(map[int]struct{}, len(elems))
	for _, e := range elems {
		if _, ok := seen[id(e)]; ok {
			return id(e), true
		}
		seen[id(e)] = struct{}{}
	}
	return 0, false
}

func (h *head) readSchemas(r *jsonread.Reader, schema func([]byte) (*types.Schema, error)) {
	elems := r.OptArray("schemas")
	if elems == nil {
		if h.formatVersion > 1 {
			r.Fail("schemas must exist in format v%d", h.formatVersion)
		}
		elems = [][]byte{r.Raw("schema")}
	} else {
		h.currentSchemaID = r.Int("current-schema-id")
	}
	h.schemas = jsonread.ParseElements(r, elems, schema)
	if r.Err == nil && len(h.schemas) == 1 && !r.Has("current-schema-id") {
		h.currentSchemaID = h.schemas[0].ID()
	}
}

func (h *head) readSpecs(r *jsonread.Reader) {
	elems := r.OptArray("partition-specs")
	if elems == nil {
		if h.formatVersion > 1 {
			r.Fail("partition-specs must exist in format v%d", h.formatVersion)
		}
		raw := r.Raw("partition-spec")
		if r.Err != nil {
			return
		}
		fields, bound, err := types.ParseSpecFields(raw)
		if err != nil {
			r.Err = err
			return
		}
		spec := types.NewSpec(0, fields)
		spec.Bound = bound
		h.specs = []*types.PartitionSpec{spec.Numbered()}
	} else {
		h.defaultSpecID = r.Int("default-spec-id")
		h.specs = jsonread.ParseElements(r, elems, func(raw []byte) (*types.PartitionSpec, error) {
			spec, err := types.ParseSpec(raw, nil)
			if err != nil {
				return nil, err
			}
			return spec.Numbered(), nil
		})
	}
	last := r.OptInt("last-partition-id")
	switch {
	case last != nil:
		h.lastPartitionID = *last
	case h.formatVersion > 1:
		r.Fail("last-partition-id must exist in format v%d", h.formatVersion)
	default:
		h.lastPartitionID = types.FirstPartitionFieldID - 1
		for _, spec := range h.specs {
			h.lastPartitionID = max(h.lastPartitionID, spec.LastFieldID())
		}
	}
}

func (h *head) readSortOrders(r *jsonread.Reader) {
	elems := r.OptArray("sort-orders")
	if elems == nil {
		if h.formatVersion > 1 {
			r.Fail("sort-orders must exist in format v%d", h.formatVersion)
		}
		h.sortOrders = []*types.SortOrder{types.NewSortOrder(0, nil)}
		return
	}
	h.defaultSortOrderID = r.Int("default-sort-order-id")
	h.sortOrders = jsonread.ParseElements(r, elems, types.ParseSortOrder)
}

func (h *head) schema(id int) *types.Schema {
	if i := slices.IndexFunc(h.schemas, func(s *types.Schema) bool { return s.ID() == id }); i >= 0 {
		return h.schemas[i]
	}
	return nil
}

func (h *head) currentSchema() *types.Schema { return h.schema(h.currentSchemaID) }

func (h *head) spec(id int) *types.PartitionSpec {
	if i := slices.IndexFunc(h.specs, func(s *types.PartitionSpec) bool { return s.ID == id }); i >= 0 {
		return h.specs[i]
	}
	return nil
}

func (h *head) sortOrder(id int) *types.SortOrder {
	if i := slices.IndexFunc(h.sortOrders, func(o *types.SortOrder) bool { return o.ID == id }); i >= 0 {
		return h.sortOrders[i]
	}
	return nil
}

// checkBinding checks that the default spec and the default sort order match the current
// schema.
func (h *head) checkBinding() error {
	schema, err := h.currentSchema().Index()
	if err != nil {
		return err
	}
	if err := h.spec(h.defaultSpecID).Check(schema); err != nil {
		return err
	}
	return h.sortOrder(h.defaultSortOrderID).Check(schema)
}

// appendMembers appends the members of the head. The first one has no comma in front.
func (h *head) appendMembers(dst []byte) []byte {
	dst = append(dst, `"format-version":`...)
	dst = strconv.AppendInt(dst, int64(h.formatVersion), 10)
	if h.uuid != "" {
		dst = jsonread.AppendStringMember(dst, "table-uuid", h.uuid)
	}
	dst = jsonread.AppendStringMember(dst, "location", h.location)
	if h.formatVersion > 1 {
		dst = jsonread.AppendIntMember(dst, "last-sequence-number", h.lastSequenceNumber)
	}
	dst = jsonread.AppendIntMember(dst, "last-updated-ms", h.lastUpdatedMs)
	dst = jsonread.AppendIntMember(dst, "last-column-id", int64(h.lastColumnID))
	dst = jsonread.AppendIntMember(dst, "current-schema-id", int64(h.currentSchemaID))
	dst = jsonread.AppendIntMember(dst, "default-spec-id", int64(h.defaultSpecID))
	dst = jsonread.AppendIntMember(dst, "last-partition-id", int64(h.lastPartitionID))
	dst = jsonread.AppendIntMember(dst, "default-sort-order-id", int64(h.defaultSortOrderID))
	switch {
	case h.currentSnapshotID != noSnapshot:
		dst = jsonread.AppendIntMember(dst, "current-snapshot-id", h.currentSnapshotID)
	case h.formatVersion > 2:
		dst = jsonread.AppendRawMember(dst, "current-snapshot-id", []byte("null"))
	default:
		dst = jsonread.AppendIntMember(dst, "current-snapshot-id", noSnapshot)
	}
	dst = append(jsonread.AppendName(dst, "refs"), '{')
	for _, ref := range h.refs {
		dst = jsonread.AppendRawMember(dst, ref.name, ref.raw)
	}
	dst = append(dst, '}')
	if h.formatVersion > 2 {
		dst = jsonread.AppendIntMember(dst, "next-row-id", h.nextRowID)
	}
	if h.small {
		return dst
	}
	a := assembler{dst: dst, list: PartitionStatistics}
	for l := Schemas; l <= numLists; l++ {
		for _, raw := range h.elements(l) {
			a.add(l, raw)
		}
	}
	return a.end(PartitionStatistics)
}

// elements returns the elements of l, which must be one of the lists that a small head stores as parts, such as the schemas. See
// Table.WithSmallHead.
func (h *head) elements(l List) [][]byte {
	switch l {
	case Schemas:
		return rawElements(h.schemas, func(s *types.Schema) []byte { return s.JSON() })
	case PartitionSpecs:
		return rawElements(h.specs, func(s *types.PartitionSpec) []byte { return s.JSON() })
	case SortOrders:
		return rawElements(h.sortOrders, func(o *types.SortOrder) []byte { return o.JSON() })
	case EncryptionKeys:
		return rawElements(h.encryptionKeys, func(k encryptionKey) []byte { return k.raw })
	}
	members := appendStringMap(jsonread.AppendName([]byte{'{'}, "properties"), h.properties)
	if h.formatVersion == 1 {
		// Version 1 has a single schema and a single spec.
		members = jsonread.AppendRawMember(members, "schema", h.currentSchema().JSON())
		members = h.spec(h.defaultSpecID).AppendFields(jsonread.AppendName(members, "partition-spec"))
	}
	for _, m := range h.extra {
		members = jsonread.AppendRawMember(members, m.Name, m.Raw)
	}
	return [][]byte{append(members, '}')}
}

func rawElements[E any](elems []E, raw func(E) []byte) [][]byte {
	out := make([][]byte, len(elems))
	for i, e := range elems {
		out[i] = raw(e)
	}
	return out
}

// appendStringMap appends a map ordered by name, so that equal documents have equal
// bytes.
func appendStringMap(dst []byte, m map[string]string) []byte {
	dst = append(dst, '{')
	for _, name := range slices.Sorted(maps.Keys(m)) {
		dst = jsonread.AppendStringMember(dst, name, m[name])
	}
	return append(dst, '}')
}

// trimLocation removes trailing slashes, except those of a URI scheme.
func trimLocation(location string) string {
	for strings.HasSuffix(location, "/") && !strings.HasSuffix(location, "://") {
		location = location[:len(location)-1]
	}
	return location
}
