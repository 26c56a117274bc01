package s3

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/xml"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// PutWithTrailer writes a small object to s, which must be an S3 store. It writes the way that AWS's SDKs have since 2025: in
// chunks, without a length, and with a checksum in a trailer. The catalog never writes its own files this way.
func PutWithTrailer(ctx context.Context, s storage.Store, location, region string, body []byte) error {
	store, err := backendOf(s)
	if err != nil {
		return err
	}
	bucket, key := storepath.SplitBucket(location)
	target, err := store.dialect.core.PresignedPutObject(ctx, bucket, key, time.Minute) // only this reveals the object's URL
	if err != nil {
		return classify(err)
	}
	target.RawQuery = ""
	sum := base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(body)))
	chunks := fmt.Sprintf("%x\r\n%s\r\n0\r\nx-amz-checksum-crc32:%s\r\n\r\n", len(body), body, sum)
	_, err = storage.RetryAttempts(ctx, store.Bucket, 0, func(ctx context.Context, _ *storage.Budget) (none struct{}, err error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodPut, target.String(), io.NopCloser(strings.NewReader(chunks)))
		if err != nil {
			return none, err
		}
		request.Header.Set("Content-Encoding", "aws-chunked")
		request.Header.Set("X-Amz-Content-Sha256", "STREAMING-UNSIGNED-PAYLOAD-TRAILER")
		request.Header.Set("X-Amz-Decoded-Content-Length", strconv.Itoa(len(body)))
		request.Header.Set("X-Amz-Trailer", "x-amz-checksum-crc32")
		store.dialect.encryption.Marshal(request.Header)
		if request, err = Sign(s, request, region); err != nil {
			return none, err
		}
		request.Close = true // VersityGW leaves the end of the body unread, and takes it for the next request
		return none, store.send(request)
	})
	return err
}

// send makes a request whose response has no content.
func (s *Backend) send(request *http.Request) error {
	response, err := s.client.Do(request)
	if err != nil {
		return storage.ClassifyTransport(err)
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		return nil
	}
	var said struct{ Code, Message string }
	_ = xml.NewDecoder(io.LimitReader(response.Body, maxErrorResponse)).Decode(&said) // the status is enough
	return storage.ErrorResponse{Status: response.StatusCode, Code: said.Code, Message: said.Message}.Classify()
}

const maxErrorResponse = 1 << 16

// DeletesInBatch reports whether the S3 store s accepts a batch request to delete an object. Java clients delete in batches. The
// catalog itself does not depend on batches, because it falls back to single requests.
func DeletesInBatch(ctx context.Context, s storage.Store, location string) (bool, error) {
	store, err := backendOf(s)
	if err != nil {
		return false, err
	}
	bucket, _ := storepath.SplitBucket(location)
	left, err := storage.RetryAttempts(ctx, store.Bucket, 0, func(ctx context.Context, _ *storage.Budget) ([]string, error) {
		return store.dialect.RemoveBatch(ctx, bucket, []string{location})
	})
	return err == nil && len(left) == 0, err
}
