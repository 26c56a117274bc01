package access

import (
	"context"
	"errors"
	"hash/crc32"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
)

// maxCredentials limits the cache. With a session token, an entry takes about 2 KiB.
const maxCredentials = 10_000

// Credentials are credentials for a table.
type Credentials struct {
	storage.Issued
	// Locations lists the locations that the credentials cover. It may omit some of the requested locations.
	Locations []string
	// Write is false if the grant or the store allows only reads.
	Write bool
}

// cached is a cache entry. It holds credentials and the time period in which they were issued (see Offer.Period).
type cached struct {
	Credentials
	period int64
	// renew is the time at which half of the credentials' lifetime has passed. The entry is not used after that time. The period alone is not
	// enough, because a store may issue credentials that expire sooner than usual.
	renew time.Time
}

// Period returns the number of the current time period for a table. The table's vended credentials are reused within one period. A
// period lasts at most half of the credentials' lifetime, so credentials have at least half of their lifetime left when a client gets
// them. All nodes compute the same number. Each table's periods begin at different times, to spread the calls to the store.
func (o *Offer) Period(location string) int64 {
	half := o.Store.Issuer.Lifetime() / 2 / time.Second
	if half == 0 {
		return 0
	}
	// Round down to a power of two, so that small variations of the measured lifetime don't change the length.
	length := int64(1) << (bits.Len64(uint64(half)) - 1)
	return (time.Now().Unix() + int64(crc32.ChecksumIEEE([]byte(location)))) / length
}

// Credentials returns vended credentials for g.Locations, which must begin with the table's own location. The parameter needed is the
// number of leading locations that are mandatory. If the store can't limit credentials to a mandatory location, the call fails. If the
// store can't limit them to a later location, that location is omitted. All of g.GetOnly are mandatory. Concurrent calls with equal
// arguments share one request to the store.
func (o *Offer) Credentials(ctx context.Context, g storage.Grant, needed int) (Credentials, error) {
	if o.Store.Config.IsReadOnly() {
		if o.Store.Issuer.Lifetime() == 0 { // These are the store's own credentials, which no grant limits.
			return Credentials{}, storage.ErrNotIssued
		}
		g.Write, g.Delete = false, false
	}
	a, table := o.access, g.Locations[0]
	key := o.Store.ID + "\x00" + strconv.FormatBool(g.Write) + strconv.FormatBool(g.Delete) + strconv.Itoa(needed) + "\x00" +
		g.Session + "\x00" + strings.Join(g.Locations, "\x00") + "\x00\x00" + strings.Join(g.GetOnly, "\x00")
	kept := func() (Credentials, bool) {
		c, ok := a.issued.Get(key)
		return c.Credentials, ok && c.period == o.Period(table) && time.Now().Before(c.renew)
	}
	if c, ok := kept(); ok {
		return c, nil
	}
	// The request to the store must continue if the first caller cancels, because other callers wait for the same result.
	unending := context.WithoutCancel(ctx)
	result := a.issuing.DoChan(key, func() (any, error) {
		if c, ok := kept(); ok {
			return c, nil
		}
		c, err := o.issue(unending, g, needed)
		if err == nil && !c.Expires.IsZero() {
			a.issued.Set(key, cached{c, o.Period(table), time.Now().Add(time.Until(c.Expires) / 2)})
		}
		return c, err
	})
	select {
	case r := <-result:
		c, _ := r.Val.(Credentials)
		return c, r.Err
	case <-ctx.Done():
		return Credentials{}, ctx.Err()
	}
}

func (o *Offer) issue(ctx context.Context, g storage.Grant, needed int) (Credentials, error) {
	var missing []string
	for {
		issued, err := o.Store.Issuer.Issue(ctx, g)
		if unfit, ok := errors.AsType[*storage.UnfitLocationError](err); ok {
			if i := slices.Index(g.Locations, unfit.Location); i >= needed {
				g.Locations, missing = slices.Concat(g.Locations[:i], g.Locations[i+1:]), append(missing, unfit.Location)
				continue
			}
		}
		if err == nil && len(missing) > 0 {
			o.access.Logger.WarnContext(ctx, "a credential can't reach all earlier directories of a table, because of their number or their names; "+
				"rewrite the files there and release the directories (floeberg table folders)", "location", g.Locations[0], "folders", missing)
		}
		return Credentials{issued, g.Locations, g.Write}, err
	}
}
