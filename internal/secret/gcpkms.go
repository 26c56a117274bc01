package secret

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"path"
	"regexp"
)

// gcpEndpoint is the address of Google Cloud KMS.
const gcpEndpoint = "https://cloudkms.googleapis.com"

// gcpKeyWrapper is a key in Google Cloud KMS.
type gcpKeyWrapper struct {
	key, endpoint string
	cloud         Cloud
}

var gcpKey = regexp.MustCompile(`^projects/[^/]+/locations/[^/]+/keyRings/[^/]+/cryptoKeys/[^/]+$`)

// openGCP parses gcpkms://projects/P/locations/L/keyRings/R/cryptoKeys/K.
func openGCP(u *url.URL, cloud Cloud) (keyWrapper, error) {
	k := gcpKeyWrapper{key: path.Join(u.Host, u.Path), endpoint: gcpEndpoint, cloud: cloud}
	if !gcpKey.MatchString(k.key) || u.RawQuery != "" {
		return nil, errors.New("the URL names no key")
	}
	return k, nil
}

func (k gcpKeyWrapper) encrypt(ctx context.Context, plain []byte) ([]byte, error) {
	var out struct {
		Ciphertext []byte `json:"ciphertext"`
	}
	err := k.ask(ctx, "encrypt", map[string][]byte{"plaintext": plain}, &out)
	if err == nil && len(out.Ciphertext) == 0 {
		err = errors.New("the response has no ciphertext")
	}
	return out.Ciphertext, err
}

func (k gcpKeyWrapper) decrypt(ctx context.Context, wrapped []byte) ([]byte, error) {
	var out struct {
		Plaintext []byte `json:"plaintext"`
	}
	err := k.ask(ctx, "decrypt", map[string][]byte{"ciphertext": wrapped}, &out)
	return out.Plaintext, err
}

func (k gcpKeyWrapper) ask(ctx context.Context, what string, in, out any) error {
	if k.cloud.Google == nil {
		return errNoIdentity
	}
	token, err := k.cloud.Google(ctx)
	if err != nil {
		return err
	}
	return postJSON(ctx, k.endpoint+"/v1/"+escapePath(k.key)+":"+what, in, out, bearerToken(token))
}

// bearerToken returns a function that adds the token to a request.
func bearerToken(token string) func(*http.Request, []byte) error {
	return func(req *http.Request, _ []byte) error {
		req.Header.Set("Authorization", "Bearer "+token)
		return nil
	}
}
