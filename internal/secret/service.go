package secret

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
)

// maxServiceResponse bounds the bytes that are read from a service's response.
const maxServiceResponse = 64 << 10

// serviceClient sends requests to services. It follows no redirects, since requests
// contain credentials and keys.
var serviceClient = &http.Client{
	Timeout:       serviceTimeout,
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// checkEndpoint refuses addresses without TLS, except on the loopback interface.
func checkEndpoint(address string) error {
	u, err := url.Parse(address)
	switch {
	case err != nil || u.Host == "" || u.User != nil || u.RawQuery != "":
		return errors.New("the service's address is not a URL such as https://HOST:PORT")
	case u.Scheme == "https":
		return nil
	case u.Scheme == "http" && loopback(u.Hostname()):
		return nil
	}
	return errors.New("the service's address must begin with https://, since requests contain keys")
}

func loopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// postJSON posts a value as JSON, and decodes the response into out. Before sending, it calls sign to add authentication headers to the
// request. If the status is not 200, the error includes the service's own message.
func postJSON(ctx context.Context, address string, in, out any, sign func(req *http.Request, body []byte) error) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	if err := sign(req, body); err != nil {
		return err
	}
	res, err := serviceClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(io.LimitReader(res.Body, maxServiceResponse))
	if err != nil {
		return err
	}
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d%s", res.StatusCode, serviceMessage(raw))
	}
	if err := json.Unmarshal(raw, out); err != nil {
		// Don't return the parser's error: it may quote a key.
		return errors.New("the response is not the expected JSON")
	}
	return nil
}

// maxReason bounds how much of a service's message is quoted.
const maxReason = 300

// serviceMessage extracts the error message from the JSON response of a key management service. Each cloud has its own format.
func serviceMessage(raw []byte) string {
	var said struct {
		Type    string          `json:"__type"`  // AWS
		Message string          `json:"message"` // AWS
		Error   json.RawMessage `json:"error"`   // Google, Azure
	}
	if json.Unmarshal(raw, &said) != nil {
		return ""
	}
	var inner struct {
		Message string `json:"message"`
	}
	if len(said.Error) > 0 && json.Unmarshal(said.Error, &inner) != nil {
		inner.Message = ""
	}
	out := ""
	for _, part := range []string{said.Type, said.Message, inner.Message} {
		if part != "" {
			out += ": " + part
		}
	}
	return fmt.Sprintf("%.*s", maxReason, out)
}
