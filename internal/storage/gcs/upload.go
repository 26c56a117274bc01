package gcs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// PartBytes is a multiple of 256 KiB, as Google requires.
func (*dialect) PartBytes() int { return 8 << 20 }

// PartsAtOnce is 1, because a session takes its bytes in order.
func (*dialect) PartsAtOnce() int { return 1 }

// transfer is a resumable upload, which appends bytes to a session. The session reports how many bytes it has received, and
// whether the upload is complete.
type transfer struct {
	dialect *dialect
	session string // path and query
}

func (g *dialect) StartUpload(ctx context.Context, location string) (storage.Transfer, error) {
	bucket, key := storepath.SplitBucket(location)
	about, err := json.Marshal(gcsResource{Name: key, ContentType: storage.ContentType(key)})
	if err != nil {
		return nil, err
	}
	header := http.Header{"Content-Type": {"application/json; charset=UTF-8"}}
	response, err := g.send(ctx, http.MethodPost, "/upload"+gcsBucket(bucket), onlyIfAbsent("resumable"), header, about)
	if err != nil {
		return nil, err
	}
	if _, err := storage.ReadResponse(response, nil); err != nil {
		return nil, err
	}
	// Use only the path and query of the session's URL. This way the token goes only to the configured host, and requests still
	// pass through any proxy.
	session, err := url.Parse(response.Header.Get("Location"))
	if err != nil || session.Path == "" {
		return nil, &storage.Failure{Kind: storage.ErrUnavailable, Cause: errors.New("the store started an upload without returning its address"), Retry: true}
	}
	return &transfer{dialect: g, session: session.RequestURI()}, nil
}

func (t *transfer) Send(ctx context.Context, part storage.UploadPart, again bool) (string, error) {
	total := "*"
	if part.Last {
		total = strconv.FormatInt(part.Offset+int64(len(part.Body)), 10)
	}
	return "", t.sendPart(ctx, part, total, again)
}

// Complete does nothing: the store creates the object when it has the last part.
func (*transfer) Complete(context.Context, []string, bool) error { return nil }

// sendPart sends a part, but omits the bytes that the session has already received. total is the object's size, or "*" before the last part.
func (t *transfer) sendPart(ctx context.Context, part storage.UploadPart, total string, again bool) error {
	from, end := part.Offset, part.Offset+int64(len(part.Body))
	if again {
		has, done, err := t.sendBytes(ctx, "bytes */"+total, nil)
		if err != nil || done || has >= end {
			return err
		}
		from = has
	}
	for from < end {
		if from < part.Offset {
			return &storage.Failure{Kind: storage.ErrUnavailable, Cause: errors.New("the store lost a part of the upload")}
		}
		has, done, err := t.sendBytes(ctx, fmt.Sprintf("bytes %d-%d/%s", from, end-1, total), part.Body[from-part.Offset:])
		switch {
		case err != nil || done:
			return err
		case has <= from || has > end:
			return &storage.Failure{Kind: storage.ErrUnavailable, Cause: fmt.Errorf("the store reports %d bytes of the upload after %d were sent", has, end), Retry: true}
		}
		from = has
	}
	if total != "*" {
		return &storage.Failure{Kind: storage.ErrUnavailable, Cause: errors.New("the store has the whole upload but created no object"), Retry: true}
	}
	return nil
}

// sendBytes sends body to the session, or only queries the session's state if body is empty. It returns how many bytes the
// session has received from the start of the object, and whether the upload is complete.
func (t *transfer) sendBytes(ctx context.Context, contentRange string, body []byte) (has int64, done bool, err error) {
	response, err := t.dialect.request(ctx, http.MethodPut, t.session, http.Header{"Content-Range": {contentRange}}, body)
	switch {
	case err != nil:
		return 0, false, err
	case response.StatusCode/100 == 2:
		_, err := storage.ReadResponse(response, nil)
		return 0, true, err
	case response.StatusCode != http.StatusPermanentRedirect: // In this protocol, 308 means "continue".
		err := classify(response)
		if response.StatusCode == http.StatusGone {
			err = storage.ErrNotFound
		}
		return 0, false, err
	}
	if _, err := storage.ReadResponse(response, nil); err != nil {
		return 0, false, err
	}
	span := response.Header.Get("Range")
	if span == "" {
		return 0, false, nil // nothing yet
	}
	last, err := strconv.ParseInt(strings.TrimPrefix(strings.TrimPrefix(span, "bytes="), "0-"), 10, 64)
	if err != nil {
		return 0, false, &storage.Failure{Kind: storage.ErrUnavailable, Cause: fmt.Errorf("the store reported the invalid range %q of the upload", span), Retry: true}
	}
	return last + 1, false, nil
}

// statusCancelled is Google's confirmation that an upload was cancelled.
const statusCancelled = 499

func (t *transfer) Abort(ctx context.Context) error {
	response, err := t.dialect.request(ctx, http.MethodDelete, t.session, nil)
	if err != nil {
		return err
	}
	if response.StatusCode == statusCancelled || response.StatusCode/100 == 2 {
		_, err := storage.ReadResponse(response, nil)
		return err
	}
	return classify(response)
}
