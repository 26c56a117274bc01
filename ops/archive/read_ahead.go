package archive

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/base/parallel"
)

// A reader downloads up to aheadSegments segments at once, if their objects together have at most aheadBytes. A larger segment is
// downloaded alone.
const aheadSegments, aheadBytes = 16, 32 << 20

// reader reads the segments of an archive in the order of the log. It downloads the following segments together with a needed one.
type reader struct {
	archive *Archive
	// segments are the segments that the walk has not passed yet, in the order of Archive.List.
	segments []Segment
	sizes    map[Segment]int64
	// objects has the results of the last downloads. They stay compressed until they are needed.
	objects map[Segment][]byte
}

// skipThrough forgets the segments that end at or before an index.
func (r *reader) skipThrough(index uint64) {
	r.segments = slices.DeleteFunc(r.segments, func(s Segment) bool { return s.Last <= index })
}

// read is like Archive.Read for one of r.segments.
func (r *reader) read(ctx context.Context, s Segment) (Header, []fsm.Entry, error) {
	if _, downloaded := r.objects[s]; !downloaded {
		if err := r.downloadFrom(ctx, s); err != nil {
			return Header{}, nil, err
		}
	}
	return r.archive.decode(s, r.objects[s])
}

// downloadFrom replaces r.objects with the needed segment and its successors. It returns only the error of the needed segment, because
// the walk may end before the others. If the walk reaches a segment whose download has failed, that segment is downloaded again.
func (r *reader) downloadFrom(ctx context.Context, needed Segment) error {
	batch, size := []Segment{needed}, r.sizes[needed]
	for _, s := range r.segments[slices.Index(r.segments, needed)+1:] {
		size += r.sizes[s]
		if len(batch) == aheadSegments || size > aheadBytes {
			break
		}
		batch = append(batch, s)
	}
	r.objects = map[Segment][]byte{}
	objects, succeeded := make([][]byte, len(batch)), make([]bool, len(batch))
	err := parallel.Each(ctx, parallel.AtOnce(aheadSegments), batch, func(ctx context.Context, i int, s Segment) (err error) {
		objects[i], err = r.archive.download(ctx, s)
		succeeded[i] = err == nil
		if s == needed {
			return err
		}
		return nil
	})
	for i, s := range batch {
		if succeeded[i] {
			r.objects[s] = objects[i]
		}
	}
	return err
}
