package gcs

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/storage"
)

// batchBody combines requests without bodies into one batch request. Google expects a multipart message with one numbered part
// for each request.
func batchBody(requests []*http.Request) (contentType string, body []byte) {
	boundary := "batch_" + rand.Text()
	var b bytes.Buffer
	for i, r := range requests {
		fmt.Fprintf(&b, "--%s\r\nContent-Type: application/http\r\nContent-Transfer-Encoding: binary\r\nContent-ID: <%d>\r\n\r\n", boundary, i)
		fmt.Fprintf(&b, "%s %s HTTP/1.1\r\n", r.Method, r.URL.RequestURI())
		_ = r.Header.Write(&b) // never fails
		b.WriteString("Content-Length: 0\r\n\r\n\r\n")
	}
	fmt.Fprintf(&b, "--%s--\r\n", boundary)
	return "multipart/mixed; boundary=" + boundary, b.Bytes()
}

// batchStatuses returns the HTTP statuses in a batch response, by request number. It omits requests for which the
// response has no status.
func batchStatuses(response *http.Response) (map[int]int, error) {
	kind, params, err := mime.ParseMediaType(response.Header.Get("Content-Type"))
	if err != nil || !strings.HasPrefix(kind, "multipart/") {
		return nil, &storage.Failure{Kind: storage.ErrUnavailable, Cause: fmt.Errorf("the store responded to a batch with %q", kind), Retry: true}
	}
	statuses := make(map[int]int)
	for parts := multipart.NewReader(io.LimitReader(response.Body, storage.MaxResponse), params["boundary"]); ; {
		part, err := parts.NextRawPart()
		if err != nil {
			return statuses, nil //nolint:nilerr // if the response is damaged, the caller retries the other objects one by one
		}
		number, err := strconv.Atoi(strings.TrimPrefix(strings.Trim(part.Header.Get("Content-ID"), "<>"), "response-"))
		if err != nil {
			continue // A part that reports an error for the whole batch has no request number.
		}
		if status, ok := statusLine(part); ok {
			statuses[number] = status
		}
	}
}

// statusLine reads the status of the response in a part.
func statusLine(part io.Reader) (int, bool) {
	line, err := textproto.NewReader(bufio.NewReader(part)).ReadLine()
	if err != nil {
		return 0, false
	}
	_, rest, _ := strings.Cut(line, " ")
	code, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	status, err := strconv.Atoi(code)
	return status, err == nil
}

// unconfirmed returns the locations whose deletion the response to a batch does not confirm.
func unconfirmed(locations []string, response *http.Response) (left []string, err error) {
	defer response.Body.Close()
	statuses, err := batchStatuses(response)
	if err != nil {
		return nil, err
	}
	for i, location := range locations {
		if status := statuses[i]; status/100 != 2 && status != http.StatusNotFound {
			left = append(left, location)
		}
	}
	return left, nil
}
