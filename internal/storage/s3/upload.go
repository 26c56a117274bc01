package s3

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// transfer is a multipart upload.
type transfer struct {
	dialect      *dialect
	location, id string
	bucket, key  string
}

// PartBytes is S3's minimum. With S3's maximum of 10,000 parts, an object can have 48 GiB.
func (*dialect) PartBytes() int { return 5 << 20 }

// PartsAtOnce is small, because the parts share the bandwidth, and each must arrive within its timeout.
func (*dialect) PartsAtOnce() int { return 2 }

func (d *dialect) StartUpload(ctx context.Context, location string) (storage.Transfer, error) {
	bucket, key := storepath.SplitBucket(location)
	id, err := d.core.NewMultipartUpload(ctx, bucket, key, minio.PutObjectOptions{ContentType: storage.ContentType(key), ServerSideEncryption: d.encryption})
	return &transfer{dialect: d, location: location, id: id, bucket: bucket, key: key}, classify(err)
}

func (t *transfer) Send(ctx context.Context, part storage.UploadPart, _ bool) (string, error) {
	sent, err := t.dialect.core.PutObjectPart(ctx, t.bucket, t.key, t.id, part.Number+1, bytes.NewReader(part.Body), int64(len(part.Body)),
		// Despite its name, DisableContentSha256 only turns off chunked signing. The signature still covers the part's SHA-256.
		minio.PutObjectPartOptions{Sha256Hex: sha256Of(part.Body), Md5Base64: storage.MD5(part.Body), DisableContentSha256: true})
	return sent.ETag, classify(err)
}

func (t *transfer) Complete(ctx context.Context, tags []string, again bool) error {
	parts := make([]minio.CompletePart, len(tags))
	for i, tag := range tags {
		parts[i] = minio.CompletePart{PartNumber: i + 1, ETag: tag}
	}
	err := t.dialect.writeIfAbsent(ctx, t.location, func(options minio.PutObjectOptions) error {
		_, err := t.dialect.core.CompleteMultipartUpload(ctx, t.bucket, t.key, t.id, parts, options)
		return err
	})
	switch {
	case again && errors.Is(err, storage.ErrTaken):
		// The existing object may come from an earlier attempt of this upload, or from another writer.
		return &storage.Failure{Kind: storage.ErrUnavailable, Cause: errors.New("an attempt that seemed to fail may have completed the upload")}
	case errors.Is(err, storage.ErrConflict):
		return &storage.Failure{Kind: err} // A retry would find no parts.
	}
	return err
}

func (t *transfer) Abort(ctx context.Context) error {
	return classify(t.dialect.core.AbortMultipartUpload(ctx, t.bucket, t.key, t.id))
}

// PutMultipart writes a small object to S3 through the parameter client. It uses a multipart upload with one part, as PyIceberg does for all
// files. The location must be canonical. After a failure, PutMultipart aborts the upload through the parameter owner, because the client's
// credentials may not permit that.
func PutMultipart(ctx context.Context, client, owner storage.Store, location string, body []byte) error {
	writer, err := backendOf(client)
	if err != nil {
		return err
	}
	cleaner, err := backendOf(owner)
	if err != nil {
		return err
	}
	failed, err := writer.PutMultipart(ctx, location, body)
	if failed == nil {
		return err
	}
	unfinished := *failed.(*transfer)
	unfinished.dialect = cleaner.dialect
	return storage.AbortAfter(ctx, cleaner.Unfinished(&unfinished), err)
}

// Backend adds AbortUploads to Bucket: only S3 keeps unfinished uploads forever.
type Backend struct {
	*storage.Bucket
	dialect *dialect
	client  *http.Client
}

// AbortUploads implements storage.Store.AbortUploads for this backend.
func (s *Backend) AbortUploads(ctx context.Context, location string, before time.Time) (int, error) {
	bucket, key := storepath.SplitBucket(location)
	prefix := storage.FolderPrefix(key)
	ended, keyMarker, idMarker := 0, "", ""
	seen := make(map[[2]string]bool) // the markers of earlier pages
	for {
		found, err := storage.RetryAttempts(ctx, s.Bucket, 0, func(ctx context.Context, _ *storage.Budget) (minio.ListMultipartUploadsResult, error) {
			found, err := s.dialect.core.ListMultipartUploads(ctx, bucket, prefix, keyMarker, idMarker, "", storage.PageSize)
			return found, classify(err)
		})
		if err != nil {
			return ended, storage.MissingBucket(err)
		}
		for _, u := range found.Uploads {
			// A store may ignore the prefix or omit an upload's start time. Don't abort other clients' uploads or
			// recent ones.
			if !strings.HasPrefix(u.Key, prefix) || u.Initiated.IsZero() || !u.Initiated.Before(before) {
				continue
			}
			unfinished := s.Unfinished(&transfer{dialect: s.dialect, id: u.UploadID, bucket: bucket, key: u.Key})
			if err := unfinished.Abort(ctx); err != nil {
				return ended, fmt.Errorf("%q: %w", u.Key, err)
			}
			ended++
		}
		seen[[2]string{keyMarker, idMarker}] = true
		keyMarker, idMarker = found.NextKeyMarker, found.NextUploadIDMarker
		if !found.IsTruncated || seen[[2]string{keyMarker, idMarker}] {
			return ended, nil
		}
	}
}
