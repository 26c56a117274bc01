package storage

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/internal/base/trace"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// issuePause is how long cloudIssuer waits before it retries a store that has never issued working credentials.
const issuePause = time.Minute

// cloudIssuer vends credentials with the node's own identity. It is enabled by default, so it is also used with stores that don't support
// vending at all. For this reason, it reports each failure as ErrNotIssued until it has issued working credentials once.
type cloudIssuer struct {
	// store accesses the object store with the node's own credentials.
	store    *Bucket
	dialect  IssuingDialect
	lifetime time.Duration
	observe  func(string, time.Duration, error)
	logger   *slog.Logger

	works  atomic.Bool
	failed atomic.Pointer[issueFailure]
}

// IssuingDialect makes the requests of an Issuer that uses the node's own identity.
type IssuingDialect interface {
	// Issue makes credentials.
	Issue(ctx context.Context, g Grant) (Issued, error)
	// Try returns an error if the store refuses credentials for a location.
	Try(ctx context.Context, issued Issued, location string) error
}

type issueFailure struct {
	at  time.Time
	err error
}

// NewCloudIssuer returns an Issuer that uses the same retry limits as store. Closing the Issuer also closes store.
func NewCloudIssuer(cfg Config, store *Bucket, dialect IssuingDialect, lifetime time.Duration) Issuer {
	store.runner.timeouts.Total = min(cfg.Timeouts.Total, IssueTime)
	c := &cloudIssuer{store: store, dialect: dialect, lifetime: lifetime, observe: cfg.Observe, logger: cfg.Logger}
	if c.logger == nil {
		c.logger = slog.Default()
	}
	return c
}

// Lifetime implements Issuer.
func (c *cloudIssuer) Lifetime() time.Duration { return c.lifetime }

// Close implements Issuer.
func (c *cloudIssuer) Close() error { return c.store.Close() }

// Issue implements Issuer.
func (c *cloudIssuer) Issue(ctx context.Context, g Grant) (Issued, error) {
	if len(g.Locations) == 0 {
		return Issued{}, errors.New("credentials for no location")
	}
	for _, location := range g.Locations {
		if _, key := storepath.SplitBucket(location); key == "" || storepath.Scheme(location) != storepath.Scheme(g.Locations[0]) {
			return Issued{}, NotIssued(fmt.Errorf("%q is not a prefix in a bucket in this store", location))
		}
	}
	works, before := c.works.Load(), c.failed.Load()
	if !works && before != nil && time.Since(before.at) < issuePause {
		return Issued{}, before.err
	}
	wait := trace.Begin(ctx, trace.ObjectStore, "issue")
	issued, err := RetryAttempts(ctx, c.store, 0, func(ctx context.Context, _ *Budget) (Issued, error) {
		issued, err := c.dialect.Issue(ctx, g)
		if err == nil && !works {
			err = c.dialect.Try(ctx, issued, g.Locations[0])
		}
		return issued, err
	})
	switch {
	case err == nil:
		c.works.Store(true)
	case errors.Is(err, ErrNotIssued):
		return Issued{}, err // this grant's fault
	case !works && ctx.Err() == nil:
		return Issued{}, c.giveUp(err, g)
	}
	c.observe("issue", wait.End(), err)
	if err != nil {
		return Issued{}, fmt.Errorf("no vended credentials for clients: %w", err)
	}
	return issued, nil
}

// giveUp records why the store can't vend credentials, and logs each new cause. It reports no failure to Config.Observe, because
// the store works without vended credentials.
func (c *cloudIssuer) giveUp(cause error, g Grant) error {
	err := NotIssued(cause)
	if before := c.failed.Swap(&issueFailure{time.Now(), err}); before == nil || before.err.Error() != err.Error() {
		c.logger.Warn("the store does not support vended credentials; clients need their own", "location", g.Locations[0], "error", err)
	}
	return err
}

// Issuing says whether an Issuer is known to make credentials.
type Issuing int

// The states of an Issuer.
const (
	IssuingWorks Issuing = iota
	IssuingUntried
	IssuingFails
)

// IssuingOf returns whether an Issuer is known to work, known to fail, or untried. An explicitly configured issuer, such as an STS,
// always counts as working, so its failures are reported as errors.
func IssuingOf(i Issuer) Issuing {
	switch c, ok := i.(*cloudIssuer); {
	case !ok || c.works.Load():
		return IssuingWorks
	case c.failed.Load() != nil:
		return IssuingFails
	}
	return IssuingUntried
}

// NotIssued returns ErrNotIssued with a cause.
func NotIssued(cause error) error { return &Failure{Kind: ErrNotIssued, Cause: cause} }

// Fingerprint identifies a secret without revealing it.
func Fingerprint(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:16])
}
