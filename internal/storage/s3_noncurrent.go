package storage

import (
	"context"
	"errors"
	"fmt"

	"github.com/minio/minio-go/v7"
)

// OldestNoncurrent implements Store.OldestNoncurrent for this backend.
func (s *s3Store) OldestNoncurrent(ctx context.Context, location string) (*Object, error) {
	oldest, err := RunAttempt(ctx, s.Bucket, 0, func(ctx context.Context, b *Budget) (*Object, error) {
		return s.dialect.oldestNoncurrent(ctx, b, location)
	})
	if errors.Is(err, ErrVersionsUnknown) {
		return nil, fmt.Errorf("%w without the permission s3:GetBucketVersioning", ErrVersionsUnknown)
	}
	return oldest, err
}

func (d *s3Dialect) oldestNoncurrent(ctx context.Context, b *Budget, location string) (oldest *Object, _ error) {
	bucket, key := SplitBucket(location)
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
	for v := range d.core.ListObjectsIter(ctx, bucket, minio.ListObjectsOptions{Prefix: FolderPrefix(key), Recursive: true, WithVersions: true}) {
		if v.Err != nil {
			return nil, classifyS3(v.Err)
		}
		b.Extend(0)
		if !v.IsLatest && !v.IsDeleteMarker && (oldest == nil || v.LastModified.Before(oldest.Modified)) {
			oldest = &Object{Location: SchemeS3 + "://" + bucket + "/" + v.Key, Size: v.Size, Modified: v.LastModified}
		}
	}
	return oldest, ctx.Err() // The library ends a cancelled listing without an error.
}
