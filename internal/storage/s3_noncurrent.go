package storage

import (
	"context"
	"errors"

	"github.com/minio/minio-go/v7"
)

// OldestNoncurrent implements Store. Its errors are not observed, because nodes need no permission for these requests.
func (f *router) OldestNoncurrent(ctx context.Context, location string) (*Object, error) {
	canonical, m, err := f.resolve(location)
	if err != nil {
		return nil, err
	}
	s, ok := m.backend.(*s3Store)
	if !ok {
		return nil, nil
	}
	return runAttempt(ctx, s.bucketStore, 0, func(ctx context.Context, b *budget) (*Object, error) {
		return s.dialect.oldestNoncurrent(ctx, b, canonical)
	})
}

func (d *s3Dialect) oldestNoncurrent(ctx context.Context, b *budget, location string) (oldest *Object, _ error) {
	bucket, key := splitBucket(location)
	versioning, err := d.core.GetBucketVersioning(ctx, bucket)
	if err != nil && minio.ToErrorResponse(err).Code != "NotImplemented" && !errors.Is(classifyS3(err), ErrDenied) {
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
