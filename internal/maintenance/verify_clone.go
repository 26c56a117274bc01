package maintenance

import (
	"context"
	"iter"

	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
)

// cloneFinder is the store of a table. For a clone, it looks into the source's directories through the source's store.
type cloneFinder struct {
	reach.Finder
	source   reach.Finder
	borrowed []string
}

func (f cloneFinder) storeOf(location string) reach.Finder {
	if reach.Inside(f.borrowed, location+"/") {
		return f.source
	}
	return f.Finder
}

func (f cloneFinder) Size(ctx context.Context, location string) (int64, error) {
	return f.storeOf(location).Size(ctx, location)
}

func (f cloneFinder) List(ctx context.Context, location string) iter.Seq2[storage.Object, error] {
	return f.storeOf(location).List(ctx, location)
}
