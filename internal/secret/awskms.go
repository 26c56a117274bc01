package secret

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"

	"github.com/floeberg/floeberg/internal/base/aws"
)

// awsKeyWrapper is a key in AWS Key Management Service.
type awsKeyWrapper struct {
	key, region, endpoint string
	cloud                 Cloud
}

// awsContext is authenticated with each wrapped key, and visible in CloudTrail.
var awsContext = map[string]string{"purpose": "floeberg data key"}

// openAWS parses awskms://KEY, where KEY is an id, alias or ARN. The URL may have the query parameters "region" and "endpoint". The
// endpoint is for services that are compatible with AWS KMS.
func openAWS(u *url.URL, cloud Cloud) (keyWrapper, error) {
	k := awsKeyWrapper{key: strings.Trim(path.Join(u.Host, u.Path), "/"), cloud: cloud}
	for name, values := range u.Query() {
		switch name {
		case "region":
			k.region = values[0]
		case "endpoint":
			k.endpoint = values[0]
			if err := checkEndpoint(k.endpoint); err != nil {
				return nil, err
			}
		default:
			return nil, errors.New("the only parameters are region and endpoint")
		}
	}
	if k.key == "" {
		return nil, errors.New("the key's name is missing")
	}
	if parts := strings.Split(k.key, ":"); k.region == "" && len(parts) > 3 && parts[0] == "arn" {
		k.region = parts[3]
	}
	k.region = cmp.Or(k.region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))
	if k.region == "" || strings.ContainsAny(k.region, "/:?#@. ") {
		return nil, errors.New("the region is missing: ?region=REGION")
	}
	if k.endpoint == "" {
		k.endpoint = "https://" + aws.Host("kms", k.region)
	}
	return k, nil
}

func (k awsKeyWrapper) encrypt(ctx context.Context, plain []byte) ([]byte, error) {
	var out struct {
		CiphertextBlob []byte
	}
	err := k.ask(ctx, "Encrypt", map[string]any{"KeyId": k.key, "Plaintext": plain, "EncryptionContext": awsContext}, &out)
	if err == nil && len(out.CiphertextBlob) == 0 {
		err = errors.New("the response has no ciphertext")
	}
	return out.CiphertextBlob, err
}

func (k awsKeyWrapper) decrypt(ctx context.Context, wrapped []byte) ([]byte, error) {
	var out struct {
		Plaintext []byte
	}
	// Omit KeyId, because the ciphertext identifies its key. If KeyId were an alias, decryption would fail once the alias points to
	// another key.
	err := k.ask(ctx, "Decrypt", map[string]any{"CiphertextBlob": wrapped, "EncryptionContext": awsContext}, &out)
	return out.Plaintext, err
}

func (k awsKeyWrapper) ask(ctx context.Context, what string, in, out any) error {
	if k.cloud.AWS == nil {
		return errNoIdentity
	}
	return postJSON(ctx, strings.TrimRight(k.endpoint, "/")+"/", in, out, func(req *http.Request, body []byte) error {
		req.Header.Set("Content-Type", "application/x-amz-json-1.1")
		req.Header.Set("X-Amz-Target", "TrentService."+what)
		return k.cloud.AWS(req, body, k.region, "kms")
	})
}
