package s3

import (
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
)

// stsResponse is the format of a successful response. Its argument is the secret access key.
const stsResponse = `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>id</AccessKeyId>` +
	`<SecretAccessKey>%s</SecretAccessKey><SessionToken>token</SessionToken><Expiration>2030-01-02T03:04:05Z</Expiration>` +
	`</Credentials></AssumeRoleResult></AssumeRoleResponse>`

// FuzzSTSResponse checks that a response yields either complete credentials or a classified error on one short line.
func FuzzSTSResponse(f *testing.F) {
	f.Add(200, fmt.Sprintf(stsResponse, "key"))
	f.Add(200, fmt.Sprintf(stsResponse, ""))
	f.Add(403, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>No.</Message></Error></ErrorResponse>")
	f.Add(503, "<html>busy")
	f.Add(400, "<Error><Code>ExpiredToken</Code></Error>")
	f.Add(400, "<Error><Code>two\nlines</Code></Error>")
	f.Add(400, "<Error><Code>"+strings.Repeat("long", 300)+"</Code></Error>")
	f.Fuzz(func(t *testing.T, status int, text string) {
		keys, err := parseSTS(status, []byte(text))
		if err == nil {
			complete := keys.AccessKeyID != "" && keys.SecretAccessKey != "" && keys.SessionToken != "" && !keys.Expiration.IsZero()
			if status != http.StatusOK || !complete {
				t.Fatalf("accepted %+v with status %d", keys, status)
			}
			return
		}
		if errors.Is(err, storage.ErrDenied) == errors.Is(err, storage.ErrUnavailable) {
			t.Errorf("the error needs exactly one class: %v", err)
		}
		if len(err.Error()) > 1000 || strings.Contains(err.Error(), "\n") {
			t.Errorf("the error is not one short line: %q", err)
		}
	})
}

// FuzzSTSSecret checks that a secret key is read unchanged, and that a truncated response is refused without quoting the key.
func FuzzSTSSecret(f *testing.F) {
	f.Add("a+b/c=", uint(150))
	f.Add("<&> ", uint(270))
	f.Fuzz(func(t *testing.T, suffix string, length uint) {
		key := "hunter2" + strconv.Quote(suffix) // XML can't hold all characters.
		var escaped strings.Builder
		if err := xml.EscapeText(&escaped, []byte(key)); err != nil {
			t.Fatal(err)
		}
		text := fmt.Appendf(nil, stsResponse, escaped.String())
		keys, err := parseSTS(http.StatusOK, text)
		if err != nil || keys.SecretAccessKey != key {
			t.Fatalf("got %q, %v, want %q", keys.SecretAccessKey, err, key)
		}
		_, err = parseSTS(http.StatusOK, text[:length%uint(len(text))])
		if !errors.Is(err, errUnreadable) || strings.Contains(err.Error(), "hunter2") {
			t.Fatalf("truncated response: %v", err)
		}
	})
}

// FuzzSTSEndpoint checks that an accepted endpoint has no password, and stays the same if it is formatted and parsed again. It also
// checks that errors quote no password.
func FuzzSTSEndpoint(f *testing.F) {
	for _, text := range []string{"sts.example.com", "http://[::1]:9000/sts", "https://ann:hunter2@example.com", "ftp://a?b#c"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		endpoint, err := parseSTSEndpoint(text)
		if err != nil {
			if !errors.Is(err, storage.ErrConfig) || strings.Contains(err.Error(), "hunter2") {
				t.Fatalf("wrong error: %v", err)
			}
			return
		}
		again, err := parseSTSEndpoint(endpoint.String())
		if err != nil || endpoint.User != nil || again.Host != endpoint.Host || again.Path != endpoint.Path {
			t.Fatalf("%q reads back as %q, %v", &endpoint, &again, err)
		}
	})
}
