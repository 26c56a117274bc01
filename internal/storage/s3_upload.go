package storage

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// s3Transfer is a multipart upload.
type s3Transfer struct {
	dialect      *s3Dialect
	location, id string
	bucket, key  string
}

// partBytes is S3's minimum. With S3's maximum of 10,000 parts, an object can have 48 GiB.
func (*s3Dialect) partBytes() int { return 5 << 20 }

func (d *s3Dialect) startUpload(ctx context.Context, location string) (transfer, error) {
	bucket, key := splitBucket(location)
	id, err := d.core.NewMultipartUpload(ctx, bucket, key, minio.PutObjectOptions{ContentType: contentType(key), ServerSideEncryption: d.encryption})
	return &s3Transfer{dialect: d, location: location, id: id, bucket: bucket, key: key}, classifyS3(err)
}

func (t *s3Transfer) send(ctx context.Context, part uploadPart, _ bool) (string, error) {
	sent, err := t.dialect.core.PutObjectPart(ctx, t.bucket, t.key, t.id, part.number+1, bytes.NewReader(part.body), int64(len(part.body)),
		// The option means: no signature for each chunk.
		minio.PutObjectPartOptions{Sha256Hex: sha256Of(part.body), Md5Base64: md5Of(part.body), DisableContentSha256: true})
	return sent.ETag, classifyS3(err)
}

func (t *s3Transfer) complete(ctx context.Context, tags []string, again bool) error {
	parts := make([]minio.CompletePart, len(tags))
	for i, tag := range tags {
		parts[i] = minio.CompletePart{PartNumber: i + 1, ETag: tag}
	}
	err := t.dialect.writeIfAbsent(ctx, t.location, func(options minio.PutObjectOptions) error {
		_, err := t.dialect.core.CompleteMultipartUpload(ctx, t.bucket, t.key, t.id, parts, options)
		return err
	})
	switch {
	case again && errors.Is(err, errTaken):
		// The object may be ours or somebody else's.
		return &failure{kind: ErrUnavailable, cause: errors.New("an attempt that seemed to fail may have completed the upload")}
	case errors.Is(err, ErrConflict):
		return &failure{kind: err} // A retry would find no parts.
	}
	return err
}

func (t *s3Transfer) abort(ctx context.Context) error {
	return classifyS3(t.dialect.core.AbortMultipartUpload(ctx, t.bucket, t.key, t.id))
}

// PutMultipart writes a small object to the S3 store behind client as an upload of one part, as PyIceberg writes all
// files. The location must be canonical. After a failure, owner aborts the upload, because client may lack that right
// too.
func PutMultipart(ctx context.Context, client, owner Store, location string, body []byte) error {
	writer, err := s3Behind(client)
	if err != nil {
		return err
	}
	cleaner, err := s3Behind(owner)
	if err != nil {
		return err
	}
	failed, err := writer.putMultipart(ctx, location, body)
	if failed == nil {
		return err
	}
	unfinished := *failed.(*s3Transfer)
	unfinished.dialect = cleaner.dialect
	return abortAfter(ctx, cleaner.unfinished(&unfinished), err)
}

// s3Store adds AbortUploads to bucketStore: only S3 keeps unfinished uploads forever.
type s3Store struct {
	*bucketStore
	dialect *s3Dialect
}

func (s *s3Store) abortUploads(ctx context.Context, location string, before time.Time) (int, error) {
	bucket, key := splitBucket(location)
	prefix := folderPrefix(key)
	ended, keyMarker, idMarker := 0, "", ""
	seen := make(map[[2]string]bool) // the markers of earlier pages
	for {
		found, err := retryAttempts(ctx, s.bucketStore, 0, func(ctx context.Context, _ *budget) (minio.ListMultipartUploadsResult, error) {
			found, err := s.dialect.core.ListMultipartUploads(ctx, bucket, prefix, keyMarker, idMarker, "", pageSize)
			return found, classifyS3(err)
		})
		if err != nil {
			return ended, missingBucket(err)
		}
		for _, u := range found.Uploads {
			// A store may ignore the prefix or not report the start. Don't abort other programs' uploads or recent
			// ones.
			if !strings.HasPrefix(u.Key, prefix) || u.Initiated.IsZero() || !u.Initiated.Before(before) {
				continue
			}
			unfinished := s.unfinished(&s3Transfer{dialect: s.dialect, id: u.UploadID, bucket: bucket, key: u.Key})
			if err := unfinished.abort(ctx); err != nil {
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
