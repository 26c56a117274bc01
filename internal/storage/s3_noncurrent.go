package storage

import (
	"context"
	"errors"
	"fmt"

	"github.com/minio/minio-go/v7"
)

// oldestNoncurrent implements Store.OldestNoncurrent for this backend.
func (s *s3Store) oldestNoncurrent(ctx context.Context, location string) (*Object, error) {
	oldest, err := runAttempt(ctx, s.bucketStore, 0, func(ctx context.Context, b *budget) (*Object, error) {
		return s.dialect.oldestNoncurrent(ctx, b, location)
	})
	if errors.Is(err, ErrVersionsUnknown) {
		return nil, fmt.Errorf("%w without the permission s3:GetBucketVersioning", ErrVersionsUnknown)
	}
	return oldest, err
}

func (d *s3Dialect) oldestNoncurrent(ctx context.Context, b *budget, location string) (oldest *Object, _ error) {
	bucket, key := splitBucket(location)
	versioning, err := d.core.GetBucketVersioning(ctx, bucket)
	if err != nil && minio.ToErrorResponse(err).Code != "NotImplemented" {
		if errors.Is(classifyS3(err), ErrDenied) {
			return nil, ErrVersionsUnknown
		}
		return nil, classifyS3(err)
	}
	if !versioning.Enabled() && !versioning.Suspended() {
		return nil, nil
	}
	for v := range d.core.ListObjectsIter(ctx, bucket, minio.ListObjectsOptions{Prefix: folderPrefix(key), Recursive: true, WithVersions: true}) {
		if v.Err != nil {
			return nil, classifyS3(v.Err)
		}
		b.extend(0)
		if !v.IsLatest && !v.IsDeleteMarker && (oldest == nil || v.LastModified.Before(oldest.Modified)) {
			oldest = &Object{Location: schemeS3 + "://" + bucket + "/" + v.Key, Size: v.Size, Modified: v.LastModified}
		}
	}
	return oldest, ctx.Err() // The library ends a cancelled listing without an error.
}
