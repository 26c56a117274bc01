package policy

import (
	"context"
	"strconv"

	"github.com/floeberg/floeberg/internal/ledger"
)

// The sizes of a page of the history.
const (
	defaultPage = 100
	maxPage     = maxVersions
)

// History is a page of a set's versions, newest first, without their texts.
type History struct {
	Versions []*Version
	Next     string // the token of the next page; "" on the last one
	Index    uint64
}

// History returns a page of the versions of a scope's policy set. Old versions that have been deleted are missing.
func (p *Policies) History(ctx context.Context, read ledger.Read, scope string, page ledger.Page) (*History, error) {
	v, h, err := p.open(ctx, read, scope)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	newest := h.GetVersion()
	if page.Token != "" {
		// The page token is the number of the last version on the previous page, so new versions do not shift pages.
		before, err := strconv.ParseUint(page.Token, 10, 64)
		if err != nil || before == 0 || before > newest {
			return nil, ledger.Refuse(ledger.KindInvalid, "Invalid page token: it does not belong to this listing; start again without a token")
		}
		newest = before - 1
	}
	size := uint64(defaultPage)
	if page.Size > 0 {
		size = min(uint64(page.Size), maxPage)
	}
	out := &History{Versions: []*Version{}, Index: v.Index}
	for number := newest; number > 0 && number >= h.GetOldest(); number-- {
		if uint64(len(out.Versions)) == size {
			out.Next = strconv.FormatUint(number+1, 10)
			break
		}
		rec, err := h.load(v, number)
		if err != nil {
			return nil, err
		}
		rec.Text = ""
		out.Versions = append(out.Versions, describe(scope, rec, number == h.GetVersion(), v.Index))
	}
	return out, nil
}
