package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
)

// ErrBadKey is returned when bytes are not a key of the expected keyspace.
var ErrBadKey = errors.New("state: malformed key")

// A name may contain any byte. In a key, 0x00 is escaped as 0x00 0xFF, and 0x00 0x01 ends the name. So keys sort name
// by name, and the boundary between two names is unambiguous.
const (
	escape     = 0x00
	escapedNul = 0xFF
	terminator = 0x01
)

func appendName(key []byte, name string) []byte {
	return append(appendEscaped(slices.Grow(key, len(name)+2), name), escape, terminator)
}

func appendEscaped(key []byte, name string) []byte {
	for i := 0; i < len(name); i++ {
		if name[i] == escape {
			key = append(key, escape, escapedNul)
			continue
		}
		key = append(key, name[i])
	}
	return key
}

// cutName decodes the first name of a key.
func cutName(key []byte) (name string, rest []byte, err error) {
	var buf []byte // the part before an escaped zero byte, which few names have
	for {
		i := bytes.IndexByte(key, escape)
		if i < 0 || i+1 == len(key) {
			return "", nil, ErrBadKey
		}
		switch key[i+1] {
		case escapedNul:
			buf = append(append(buf, key[:i]...), 0)
			key = key[i+2:]
		case terminator:
			if buf == nil {
				return string(key[:i]), key[i+2:], nil
			}
			return string(append(buf, key[:i]...)), key[i+2:], nil
		default:
			return "", nil, ErrBadKey
		}
	}
}

// appendPath appends a warehouse and a path to key. It writes the depth before the names, so that the direct children of a
// namespace are adjacent, without deeper entries between them.
func appendPath(key []byte, warehouse string, depth int, path []string) []byte {
	key = appendName(slices.Grow(key, 64), warehouse) // enough for most keys
	key = binary.BigEndian.AppendUint16(key, uint16(depth))
	for _, name := range path {
		key = appendName(key, name)
	}
	return key
}

func cutPath(key []byte, space Space) (warehouse string, path []string, err error) {
	if len(key) == 0 || key[0] != byte(space) {
		return "", nil, ErrBadKey
	}
	warehouse, key, err = cutName(key[1:])
	if err != nil {
		return "", nil, err
	}
	if len(key) < 2 {
		return "", nil, ErrBadKey
	}
	depth := int(binary.BigEndian.Uint16(key))
	key = key[2:]
	path = make([]string, 0, depth)
	for len(key) > 0 {
		var name string
		name, key, err = cutName(key)
		if err != nil {
			return "", nil, err
		}
		path = append(path, name)
	}
	if len(path) != depth {
		return "", nil, ErrBadKey
	}
	return warehouse, path, nil
}

// KeyRange contains all keys k with Start <= k < End.
type KeyRange struct {
	Start, End []byte
}

// prefixRange returns the range of all keys with a prefix. The range always has an end, because a prefix starts with a keyspace
// byte and so never consists only of 0xFF.
func prefixRange(prefix []byte) KeyRange {
	end := append([]byte(nil), prefix...)
	for end[len(end)-1] == 0xFF {
		end = end[:len(end)-1]
	}
	end[len(end)-1]++
	return KeyRange{Start: prefix, End: end}
}

// SpaceRange returns the range of all keys of a keyspace.
func SpaceRange(space Space) KeyRange {
	return KeyRange{Start: []byte{byte(space)}, End: []byte{byte(space) + 1}}
}

// KeyIn returns the key for name in a range whose keys consist of a common prefix and one name, such as a namespace's
// tables.
func KeyIn(entries KeyRange, name string) []byte {
	return appendName(bytes.Clone(entries.Start), name)
}

// NameIn is the inverse of KeyIn: it returns the name in a key.
func NameIn(entries KeyRange, key []byte) (string, error) {
	if !bytes.HasPrefix(key, entries.Start) {
		return "", ErrBadKey
	}
	name, rest, err := cutName(key[len(entries.Start):])
	if err == nil && len(rest) > 0 {
		err = ErrBadKey
	}
	return name, err
}

// NameRange contains all names n with From <= n < To in byte order. If To is "", the range has no end.
type NameRange struct {
	From, To string
}

// OneName returns the range of a single name.
func OneName(name string) NameRange { return NameRange{From: name, To: name + "\x00"} }

// IsSingle reports whether the range contains a single name.
func (r NameRange) IsSingle() bool { return r.To == r.From+"\x00" }

// NamesWith returns the range of all names with a prefix.
func NamesWith(prefix string) NameRange {
	end := []byte(prefix)
	for len(end) > 0 && end[len(end)-1] == 0xFF {
		end = end[:len(end)-1]
	}
	if len(end) > 0 {
		end[len(end)-1]++
	}
	return NameRange{From: prefix, To: string(end)}
}

// KeysIn converts a range of names to the corresponding range of keys within entries. See KeyIn.
func KeysIn(entries KeyRange, names NameRange) KeyRange {
	// The bounds omit the bytes that terminate a name. So the bound for a name sorts before that name's key, and after the keys
	// of all smaller names.
	out := KeyRange{Start: appendEscaped(bytes.Clone(entries.Start), names.From), End: entries.End}
	if names.To != "" {
		out.End = appendEscaped(bytes.Clone(entries.Start), names.To)
	}
	return out
}

// TimeRepairKey returns the only key in SpaceTimeRepair. After the cluster's time has stepped back, records may have times in the future.
// Writing this key makes the leader correct those times.
func TimeRepairKey() []byte { return []byte{byte(SpaceTimeRepair)} }

// ClusterKey returns the key of the cluster's identity.
func ClusterKey() []byte { return []byte{byte(SpaceCluster)} }

// MemberKey returns the key of a node's record.
func MemberKey(id string) []byte {
	return appendName([]byte{byte(SpaceMember)}, id)
}

// WarehouseKey returns the key of a warehouse.
func WarehouseKey(name string) []byte {
	return appendName([]byte{byte(SpaceWarehouse)}, name)
}

// WarehouseName returns the name in a warehouse's key.
func WarehouseName(key []byte) (string, error) {
	if len(key) == 0 || Space(key[0]) != SpaceWarehouse {
		return "", ErrBadKey
	}
	name, rest, err := cutName(key[1:])
	if err != nil || len(rest) > 0 {
		return "", ErrBadKey
	}
	return name, nil
}

// NamespaceKey returns the key of a namespace.
func NamespaceKey(warehouse string, path []string) []byte {
	return appendPath([]byte{byte(SpaceNamespace)}, warehouse, len(path), path)
}

// NamespacePath returns the warehouse and the path in a namespace's key.
func NamespacePath(key []byte) (warehouse string, path []string, err error) {
	return cutPath(key, SpaceNamespace)
}

// ChildNamespaces returns the range of a namespace's direct children, sorted by name. An empty parent means the top
// level.
func ChildNamespaces(warehouse string, parent []string) KeyRange {
	return prefixRange(appendPath([]byte{byte(SpaceNamespace)}, warehouse, len(parent)+1, parent))
}

func entryKey(space Space, warehouse string, namespace []string, name string) []byte {
	key := appendPath([]byte{byte(space)}, warehouse, len(namespace)+1, namespace)
	return appendName(key, name)
}

func entriesOf(space Space, warehouse string, namespace []string) KeyRange {
	return prefixRange(appendPath([]byte{byte(space)}, warehouse, len(namespace)+1, namespace))
}

func entryName(key []byte, space Space) (warehouse string, namespace []string, name string, err error) {
	warehouse, path, err := cutPath(key, space)
	if err != nil {
		return "", nil, "", err
	}
	if len(path) == 0 {
		return "", nil, "", ErrBadKey
	}
	return warehouse, path[:len(path)-1], path[len(path)-1], nil
}

// TableKey returns the key of a table's entry.
func TableKey(warehouse string, namespace []string, name string) []byte {
	return entryKey(SpaceTable, warehouse, namespace, name)
}

// TablesOf returns the range of a namespace's tables, sorted by name.
func TablesOf(warehouse string, namespace []string) KeyRange {
	return entriesOf(SpaceTable, warehouse, namespace)
}

// TablesBelow returns the key ranges of the tables in a namespace and its descendants. It covers namespaces whose paths
// have at most maxDepth levels.
func TablesBelow(warehouse string, namespace []string, maxDepth int) (ranges []KeyRange) {
	if len(namespace) == 0 {
		return []KeyRange{TablesIn(warehouse)}
	}
	for depth := len(namespace); depth <= maxDepth; depth++ {
		ranges = append(ranges, prefixRange(appendPath([]byte{byte(SpaceTable)}, warehouse, depth+1, namespace)))
	}
	return ranges
}

// TableName returns the warehouse, the namespace and the name in a table's key.
func TableName(key []byte) (warehouse string, namespace []string, name string, err error) {
	return entryName(key, SpaceTable)
}

// ViewKey returns the key of a view's entry.
func ViewKey(warehouse string, namespace []string, name string) []byte {
	return entryKey(SpaceView, warehouse, namespace, name)
}

// ViewsOf returns the range of a namespace's views, sorted by name.
func ViewsOf(warehouse string, namespace []string) KeyRange {
	return entriesOf(SpaceView, warehouse, namespace)
}

// ViewName returns the warehouse, the namespace and the name in a view's key.
func ViewName(key []byte) (warehouse string, namespace []string, name string, err error) {
	return entryName(key, SpaceView)
}

// HeadKey returns the key of a table's metadata head. The head is the piece of the metadata that every commit stores again. See "Head and
// parts" in internal/iceberg/DESIGN.md.
func HeadKey(tableID []byte) []byte {
	return append([]byte{byte(SpaceHead)}, tableID...)
}

// PartKey returns the key of one part of a table's metadata.
func PartKey(tableID []byte, list uint8, ordinal uint64) []byte {
	key := make([]byte, 0, 1+len(tableID)+9)
	key = append(key, byte(SpacePart))
	key = append(key, tableID...)
	key = append(key, list)
	return binary.BigEndian.AppendUint64(key, ordinal)
}

// PartsOf returns the range of all parts of a table's metadata, sorted by list and ordinal.
func PartsOf(tableID []byte) KeyRange {
	return prefixRange(append([]byte{byte(SpacePart)}, tableID...))
}

// PartOf returns the list and the ordinal in a PartKey.
func PartOf(key []byte) (list uint8, ordinal uint64, err error) {
	if len(key) < 10 || key[0] != byte(SpacePart) {
		return 0, 0, ErrBadKey
	}
	tail := key[len(key)-9:]
	return tail[0], binary.BigEndian.Uint64(tail[1:]), nil
}

// PartOwner returns the table id in a PartKey. The key must be well-formed, which PartOf checks.
func PartOwner(key []byte) []byte { return key[1 : len(key)-9] }

// APIKeyKey returns the state key of an API key's record. The parameter hash is the hash of the API key's secret.
func APIKeyKey(hash []byte) []byte {
	return append([]byte{byte(SpaceAPIKey)}, hash...)
}

// IdempotencyKey returns the key of the IdempotencyRecord for a principal's Idempotency-Key.
func IdempotencyKey(principal, key string) []byte {
	out := appendName([]byte{byte(SpaceIdempotency)}, principal)
	return appendName(out, key)
}

// TaskKey returns the key of a background task.
func TaskKey(id []byte) []byte {
	return append([]byte{byte(SpaceTask)}, id...)
}

// The kinds of entries about an upload.
const (
	uploadItself = 0x00
	uploadLease  = 0x01
)

// UploadKey returns the key that marks the metadata parts stored under id as uploaded, but not yet owned by a table.
func UploadKey(id []byte) []byte {
	return append(append([]byte{byte(SpaceUpload)}, id...), uploadItself)
}

// UploadLeaseKey returns the key that marks an upload as in progress. It expires.
func UploadLeaseKey(id []byte) []byte {
	return append(append([]byte{byte(SpaceUpload)}, id...), uploadLease)
}

// UploadID returns the id in an upload's key. ok is false for an UploadLeaseKey.
func UploadID(key []byte) (id []byte, ok bool) {
	if len(key) < 3 || key[0] != byte(SpaceUpload) || key[len(key)-1] != uploadItself {
		return nil, false
	}
	return bytes.Clone(key[1 : len(key)-1]), true
}

// PurgeKey returns the key that marks a location as being purged by a task. There may be several tasks, one for each
// table that was at the location.
func PurgeKey(location string, taskID []byte) []byte {
	return append(purgesAt(location), taskID...)
}

// PurgeTaskID returns the id of the task in a key of PurgeKey. ok is false for PurgesEndedKey.
func PurgeTaskID(key []byte) (id []byte, ok bool) {
	const taskIDBytes = 16 // a UUID
	if len(key) <= taskIDBytes {
		return nil, false
	}
	return key[len(key)-taskIDBytes:], true
}

// PurgesEndedKey returns a key that is rewritten whenever a purge ends. A purge that waits for old backups to expire also
// rewrites the key, to trigger a new backup. The key lies outside the range of every location.
func PurgesEndedKey() []byte { return []byte{byte(SpacePurge)} }

// purgesAt returns the key prefix of the purges at a location. The prefix ends in a byte that no location contains, so it does
// not match the purges of subdirectories.
func purgesAt(location string) []byte {
	key := append([]byte{byte(SpacePurge)}, location...)
	return append(key, '/', escape)
}

// PurgesAt returns the range of the purges of exactly this location.
func PurgesAt(location string) KeyRange { return prefixRange(purgesAt(location)) }

// PurgesBelow returns the range of the purges of a location and of everything below it.
func PurgesBelow(location string) KeyRange {
	return prefixRange(append(append([]byte{byte(SpacePurge)}, location...), '/'))
}
