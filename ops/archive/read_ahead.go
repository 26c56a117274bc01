package archive

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/base/pipeline"
)

// aheadBytes limits the objects of the segments that a reader downloads ahead.
const aheadBytes = 32 << 20

// reader reads the segments of an archive in the order of the log, and downloads the following segments meanwhile.
type reader struct {
	archive *Archive
	// segments are the segments that the walk has not passed yet, in the order of Archive.List.
	segments []Segment
	ahead    *pipeline.ReadAhead[[]byte]
	// numbers has the number of each segment's read in ahead.
	numbers map[Segment]int
	// downloads has the results that the walk has needed and not passed yet. It may need a segment several times.
	downloads map[Segment]download
}

type download struct {
	object []byte
	err    error
}

// newReader returns a reader for the segments with entries after an index. The caller must stop its reading ahead.
func (a *Archive) newReader(ctx context.Context, after uint64) (*reader, error) {
	segments, sizes, err := a.listWithSizes(ctx)
	if err != nil {
		return nil, err
	}
	segments = slices.DeleteFunc(segments, func(s Segment) bool { return s.Last <= after })
	r := &reader{archive: a, segments: slices.Clone(segments), numbers: map[Segment]int{}, downloads: map[Segment]download{}}
	for i, s := range segments {
		r.numbers[s] = i
	}
	size := func(i int) int64 { return sizes[segments[i]] }
	read := func(ctx context.Context, i int) ([]byte, error) { return a.download(ctx, segments[i]) }
	r.ahead = pipeline.NewReadAhead(ctx, len(segments), aheadBytes, size, read)
	return r, nil
}

// skipThrough forgets the segments that end at or before an index.
func (r *reader) skipThrough(index uint64) {
	r.segments = slices.DeleteFunc(r.segments, func(s Segment) bool {
		if s.Last > index {
			return false
		}
		_, _ = r.object(s) // A segment that was never needed would keep its room in r.ahead.
		delete(r.downloads, s)
		return true
	})
}

// read is like Archive.Read for one of r.segments.
func (r *reader) read(s Segment) (Header, []fsm.Entry, error) {
	object, err := r.object(s)
	if err != nil {
		return Header{}, nil, err
	}
	return r.archive.decode(s, object)
}

func (r *reader) object(s Segment) ([]byte, error) {
	if _, taken := r.downloads[s]; !taken {
		object, err := r.ahead.Get(r.numbers[s])
		r.downloads[s] = download{object, err}
	}
	return r.downloads[s].object, r.downloads[s].err
}
