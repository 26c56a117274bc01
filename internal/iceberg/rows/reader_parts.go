package rows

import (
	"cmp"
	"context"
	"slices"

	"github.com/parquet-go/parquet-go/format"

	"github.com/floeberg/floeberg/internal/base/pipeline"
)

const (
	// partBytes limits one read from a large file.
	partBytes = 1 << 20
	// A reader reads partsAhead parts ahead for each of its columns, but at most maxPartsAhead.
	partsAhead, maxPartsAhead = 2, 16
	// maxGapBytes is the distance up to which two chunks are neighbors. Some writers put a chunk's metadata after it.
	maxGapBytes = 4 << 10
)

// leafStream is a leaf of a file, with the stream that reads its chunk in each row group.
type leafStream struct {
	leaf   *node
	stream *pageStream
}

// chunkRange is the bytes of a stream's chunk from offset up to end.
type chunkRange struct {
	stream      *pageStream
	offset, end int64
}

// firstPart is one read with the beginnings of neighboring chunks. Small chunks are in it completely.
type firstPart struct {
	offset, end int64
	chunks      []chunkRange
}

// laterPart is one read from the rest of a long chunk. progress is the share of the chunk that precedes it.
type laterPart struct {
	chunkRange
	progress float64
}

// groupParts has the parts of a row group, in the order in which they are likely to be needed. They are numbered from begin on.
type groupParts struct {
	begin int
	first []firstPart
	later []laterPart
}

// partReader reads the chunks of a large file in parts, ahead of the decoding.
type partReader struct {
	ahead   *pipeline.ReadAhead[[]byte]
	groups  []groupParts
	preview bool
}

// newPartReader plans the reads of some leaves in all row groups. The caller must stop its reading ahead.
func newPartReader(ctx context.Context, f *file, leaves []leafStream) *partReader {
	r := &partReader{groups: make([]groupParts, len(f.footer.RowGroups)), preview: f.source.preview}
	var parts []chunkRange
	for g := range r.groups {
		r.groups[g] = planGroup(f.source, &f.footer.RowGroups[g], leaves)
		r.groups[g].begin = len(parts)
		for _, p := range r.groups[g].first {
			parts = append(parts, chunkRange{offset: p.offset, end: p.end})
		}
		for _, p := range r.groups[g].later {
			parts = append(parts, p.chunkRange)
		}
	}
	size := func(i int) int64 { return parts[i].end - parts[i].offset }
	read := func(ctx context.Context, i int) ([]byte, error) {
		return f.source.store.ReadRange(ctx, f.source.path, parts[i].offset, int(size(i)))
	}
	r.ahead = pipeline.NewReadAhead(ctx, len(parts), min(int64(partsAhead*len(leaves))*partBytes, aheadLimit(maxPartsAhead*partBytes)), size, read)
	return r
}

// planGroup cuts the chunks of a row group into parts. A preview seldom needs later parts, so it gets none.
func planGroup(src *source, group *format.RowGroup, leaves []leafStream) (parts groupParts) {
	if src.whole != nil || group.NumRows == 0 {
		return parts
	}
	var beginnings []chunkRange
	for _, l := range leaves {
		offset, end, err := locateChunk(src, &group.Columns[l.leaf.leaf].MetaData)
		if err != nil || offset == end {
			continue // The reader reports the error when it opens the chunk.
		}
		rest := min(offset+src.readBytes(), end)
		beginnings = append(beginnings, chunkRange{l.stream, offset, rest})
		for ; rest < end && !src.preview; rest += partBytes {
			parts.later = append(parts.later, laterPart{chunkRange{l.stream, rest, min(rest+partBytes, end)}, float64(rest-offset) / float64(end-offset)})
		}
	}
	parts.first = joinNeighbors(beginnings)
	// All columns are decoded at the same pace, so a long chunk needs its next part sooner than a short one.
	slices.SortStableFunc(parts.later, func(a, b laterPart) int { return cmp.Compare(a.progress, b.progress) })
	return parts
}

// joinNeighbors puts neighboring ranges into one part, as far as they fit.
func joinNeighbors(ranges []chunkRange) (parts []firstPart) {
	slices.SortFunc(ranges, func(a, b chunkRange) int { return cmp.Compare(a.offset, b.offset) })
	for _, c := range ranges {
		if n := len(parts); n == 0 || c.offset > parts[n-1].end+maxGapBytes || c.end-parts[n-1].offset > partBytes {
			parts = append(parts, firstPart{offset: c.offset})
		}
		last := &parts[len(parts)-1]
		last.end, last.chunks = max(last.end, c.end), append(last.chunks, c)
	}
	return parts
}

// feed gives each stream of row group g its first part, and the numbers of its later parts. The streams must be newly opened.
func (r *partReader) feed(g int) error {
	group := &r.groups[g]
	if r.preview {
		r.ahead.End = group.begin + len(group.first) // A preview seldom needs the next row group.
	}
	for i, p := range group.first {
		body, err := r.ahead.Get(group.begin + i)
		if err != nil {
			return err
		}
		for _, c := range p.chunks {
			c.stream.window, c.stream.offset = body[c.offset-p.offset:c.end-p.offset], c.end
		}
	}
	for i, p := range group.later {
		p.stream.ahead, p.stream.parts = r.ahead, append(p.stream.parts, group.begin+len(group.first)+i)
	}
	return nil
}
