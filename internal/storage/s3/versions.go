package s3

import (
	"context"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/lifecycle"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// KeepsOldVersions implements storage.Store.KeepsOldVersions for this backend.
func (s *Backend) KeepsOldVersions(ctx context.Context, location string) bool {
	keeps, err := storage.RunAttempt(ctx, s.Bucket, 0, func(ctx context.Context, _ *storage.Budget) (bool, error) {
		return s.dialect.keepsOldVersions(ctx, location)
	})
	return err == nil && keeps
}

func (d *dialect) keepsOldVersions(ctx context.Context, location string) (bool, error) {
	bucket, key := storepath.SplitBucket(location)
	covers := func(prefix string) bool { return strings.HasPrefix(storage.FolderPrefix(key), prefix) }
	versioning, err := d.core.GetBucketVersioning(ctx, bucket)
	excluded := slices.ContainsFunc(versioning.ExcludedPrefixes, func(e minio.ExcludedPrefix) bool { return covers(strings.TrimSuffix(e.Prefix, "*")) })
	if err != nil || !versioning.Enabled() || excluded {
		return false, classify(err)
	}
	config, err := d.core.GetBucketLifecycle(ctx, bucket)
	switch {
	case minio.ToErrorResponse(err).Code == "NoSuchLifecycleConfiguration":
		return true, nil
	case err != nil:
		return false, classify(err)
	}
	return !slices.ContainsFunc(config.Rules, func(r lifecycle.Rule) bool {
		// Iceberg writes each file once, so a file has at most one noncurrent version. A rule that retains the newest noncurrent
		// versions of each object therefore deletes nothing.
		expiry, filter := r.NoncurrentVersionExpiration, r.RuleFilter
		expires := expiry.NoncurrentDays > 0 && expiry.NewerNoncurrentVersions == 0
		needsTag := !filter.Tag.IsEmpty() || len(filter.And.Tags) > 0
		return r.Status == "Enabled" && expires && !needsTag && covers(r.Prefix) && covers(filter.Prefix) && covers(filter.And.Prefix)
	}), nil
}
