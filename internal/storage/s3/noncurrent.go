package s3

import (
	"context"
	"errors"
	"fmt"

	"github.com/minio/minio-go/v7"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// OldestNoncurrent implements storage.Store.OldestNoncurrent for this backend.
func (s *Backend) OldestNoncurrent(ctx context.Context, location string) (*storage.Object, error) {
	oldest, err := storage.RunAttempt(ctx, s.Bucket, 0, func(ctx context.Context, b *storage.Budget) (*storage.Object, error) {
		return s.dialect.oldestNoncurrent(ctx, b, location)
	})
	if errors.Is(err, storage.ErrVersionsUnknown) {
		return nil, fmt.Errorf("%w without the permission s3:GetBucketVersioning", storage.ErrVersionsUnknown)
	}
	return oldest, err
}

func (d *dialect) oldestNoncurrent(ctx context.Context, b *storage.Budget, location string) (oldest *storage.Object, _ error) {
	bucket, key := storepath.SplitBucket(location)
	versioning, err := d.core.GetBucketVersioning(ctx, bucket)
	if err != nil && minio.ToErrorResponse(err).Code != "NotImplemented" {
		if errors.Is(classify(err), storage.ErrDenied) {
			return nil, storage.ErrVersionsUnknown
		}
		return nil, classify(err)
	}
	if !versioning.Enabled() && !versioning.Suspended() {
		return nil, nil
	}
	for v := range d.core.ListObjectsIter(ctx, bucket, minio.ListObjectsOptions{Prefix: storage.FolderPrefix(key), Recursive: true, WithVersions: true}) {
		if v.Err != nil {
			return nil, classify(v.Err)
		}
		b.Extend(0)
		if !v.IsLatest && !v.IsDeleteMarker && (oldest == nil || v.LastModified.Before(oldest.Modified)) {
			oldest = &storage.Object{Location: storepath.SchemeS3 + "://" + bucket + "/" + v.Key, Size: v.Size, Modified: v.LastModified}
		}
	}
	return oldest, ctx.Err() // The library ends a cancelled listing without an error.
}
