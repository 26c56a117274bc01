package state

// GrantName identifies the record with one holder's grants on one object. A holder's keys sort like a tree: first a namespace,
// then its tables and views, then its child namespaces.
type GrantName struct {
	Warehouse, Holder string
	// Namespace is empty for the whole warehouse.
	Namespace []string
	// Entry is the name of a table or view, or "" for the namespace itself.
	Entry string
}

// entryMark marks a table or view name in a key: the name is preceded by the escape byte and then entryMark. No encoded name
// begins with these two bytes.
const entryMark = 0x02

// GrantCountKey returns the key that stores how many grant records a warehouse has.
func GrantCountKey(warehouse string) []byte {
	return appendName(append(make([]byte, 0, 128), byte(SpaceGrant)), warehouse)
}

// GrantsOf returns the range of a warehouse's records of grants, sorted by holder.
func GrantsOf(warehouse string) KeyRange {
	return prefixRange(GrantCountKey(warehouse)).withoutStart()
}

func (r KeyRange) withoutStart() KeyRange { return KeyRange{Start: append(r.Start, 0), End: r.End} }

// Key returns the key of the record.
func (n GrantName) Key() []byte {
	key := appendName(GrantCountKey(n.Warehouse), n.Holder)
	for _, level := range n.Namespace {
		key = appendName(key, level)
	}
	if n.Entry != "" {
		key = appendName(append(key, escape, entryMark), n.Entry)
	}
	return key
}

// Tree returns the key range of the holder's grant records for the object n and everything inside it.
func (n GrantName) Tree() KeyRange { return prefixRange(n.Key()) }

// Below is like Tree, but excludes the record for n itself.
func (n GrantName) Below() KeyRange { return n.Tree().withoutStart() }

// Entries returns the key range of the holder's grant records for the tables and views that are directly in the namespace n.
func (n GrantName) Entries() KeyRange { return prefixRange(append(n.Key(), escape, entryMark)) }

// Children returns the key range of the holder's grant records for the child namespaces of n and everything inside them.
func (n GrantName) Children() KeyRange { return KeyRange{Start: n.Entries().End, End: n.Tree().End} }

// ParseGrantKey reverses GrantName.Key.
func ParseGrantKey(key []byte) (n GrantName, err error) {
	if len(key) == 0 || Space(key[0]) != SpaceGrant {
		return n, ErrBadKey
	}
	if n.Warehouse, key, err = cutName(key[1:]); err != nil {
		return n, err
	}
	for n.Holder, key, err = cutName(key); err == nil && len(key) > 0; {
		if n.Entry != "" {
			return n, ErrBadKey
		}
		if len(key) > 1 && key[0] == escape && key[1] == entryMark {
			n.Entry, key, err = cutName(key[2:])
			continue
		}
		var level string
		level, key, err = cutName(key)
		n.Namespace = append(n.Namespace, level)
	}
	return n, err
}

// Grants returns a holder's grants on a name and their revision, which is 0 if there are none.
func (v *View) Grants(n GrantName) (*Grants, uint64, error) {
	rec := &Grants{}
	rev, _, err := load(v, n.Key(), rec)
	return rec, rev, err
}

// GrantCount returns how many grant records a warehouse has, and the revision of that count.
func (v *View) GrantCount(warehouse string) (records, revision uint64, err error) {
	rec := &GrantCount{}
	revision, _, err = load(v, GrantCountKey(warehouse), rec)
	return rec.GetRecords(), revision, err
}
