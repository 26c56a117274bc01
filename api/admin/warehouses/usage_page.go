package warehouses

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/management"
)

// usagePage selects one page of a Usage. The same order, offset and size apply to the lists of warehouses, namespaces and tables.
type usagePage struct {
	order      string
	from, size int
	// beyond is a table that is known to come after the page, or nil.
	beyond *management.UsageEntry
}

// rank returns an entry's sort key for the given order. Entries with a greater rank come first.
func rank(f *management.UsageFigures, order string) int64 {
	switch order {
	case "total":
		return f.TotalBytes
	case "live":
		return f.LiveBytes
	case "held":
		return f.HeldBytes
	case "waiting":
		return f.WaitingBytes
	case "unreferenced":
		return f.UnreferencedBytes
	case "age":
		if f.MeasuredAt != nil && f.Unmeasured == 0 {
			return -f.MeasuredAt.UnixMilli()
		}
	}
	return 0
}

func (p *usagePage) compare(a, b *management.UsageEntry) int {
	if byRank := cmp.Compare(rank(&b.UsageFigures, p.order), rank(&a.UsageFigures, p.order)); byRank != 0 {
		return byRank
	}
	return cmp.Or(strings.Compare(a.Warehouse, b.Warehouse), slices.Compare(a.Path, b.Path))
}

// offerTable adds a table to u, unless the table is known to sort after the page. This avoids sorting all tables for a small page.
func (p *usagePage) offerTable(u *management.Usage, table *management.UsageEntry) {
	if p.beyond != nil && p.compare(table, p.beyond) >= 0 {
		return
	}
	needed := p.from + p.size + 1
	if u.Tables = append(u.Tables, *table); len(u.Tables)/2 >= needed {
		u.Tables = p.sortedPart(u.Tables, 0, needed)
		p.beyond = &u.Tables[needed-1]
	}
}

// cut sorts the lists, and keeps one page of each.
func (p *usagePage) cut(u *management.Usage) {
	slices.SortStableFunc(u.Reclaimable, func(a, b management.ReclaimableTotal) int { return cmp.Compare(b.Bytes, a.Bytes) })
	u.Reclaimable = u.Reclaimable[:min(len(u.Reclaimable), p.size)]
	for _, list := range []*[]management.UsageEntry{&u.Warehouses, &u.Namespaces, &u.Tables} {
		if len(*list) > p.from+p.size {
			u.NextPageToken = strconv.Itoa(p.from + p.size)
		}
		*list = p.sortedPart(*list, p.from, p.from+p.size)
	}
}

// sortedPart returns the range [from, to) of the stably sorted entries. The entries are large, so it sorts their indexes and copies each
// entry only once.
func (p *usagePage) sortedPart(entries []management.UsageEntry, from, to int) []management.UsageEntry {
	indexes := make([]int, len(entries))
	for i := range indexes {
		indexes[i] = i
	}
	slices.SortFunc(indexes, func(i, j int) int { return cmp.Or(p.compare(&entries[i], &entries[j]), i-j) })
	indexes = indexes[min(from, len(indexes)):min(to, len(indexes))]
	part := make([]management.UsageEntry, len(indexes))
	for i, index := range indexes {
		part[i] = entries[index]
	}
	return part
}
