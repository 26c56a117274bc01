package storage

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/minio/minio-go/v7"
)

// ErrVersionsUnknown means that a store may keep deleted objects.
var ErrVersionsUnknown = errors.New("old object versions and soft delete are not checked")

// OldestNoncurrent implements Store. Its errors are not observed, because nodes need no permission for these requests.
func (f *router) OldestNoncurrent(ctx context.Context, location string) (*Object, error) {
	canonical, m, err := f.resolve(location)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(canonical, schemeFile+":") {
		return nil, nil
	}
	s, ok := m.backend.(*s3Store)
	if !ok {
		return nil, fmt.Errorf("%w in this kind of store", ErrVersionsUnknown)
	}
	oldest, err := runAttempt(ctx, s.bucketStore, 0, func(ctx context.Context, b *budget) (*Object, error) {
		return s.dialect.oldestNoncurrent(ctx, b, canonical)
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
