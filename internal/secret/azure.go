package secret

import (
	"context"
	"encoding/base64"
	"errors"
	"net/url"
	"slices"
	"strings"
)

// azureKeyWrapper is an RSA key in Azure Key Vault.
type azureKeyWrapper struct {
	endpoint, key string
	audience      string // the audience of the vault's access tokens
	cloud         Cloud
}

// azureVaults are the domains of Key Vault in Azure's clouds.
var azureVaults = []string{".vault.azure.net", ".vault.azure.cn", ".vault.usgovcloudapi.net", ".managedhsm.azure.net"}

// azureAlgorithm encrypts data keys; azureVersion is the version of Key Vault's API.
const (
	azureAlgorithm = "RSA-OAEP-256"
	azureVersion   = "7.4"
)

// openAzure parses azurekeyvault://VAULT.vault.azure.net/keys/KEY, optionally with /VERSION.
func openAzure(u *url.URL, cloud Cloud) (keyWrapper, error) {
	name, ok := strings.CutPrefix(strings.Trim(u.Path, "/"), "keys/")
	// Azure's tokens are sent to Azure's domains only, whatever the URL says.
	vault := slices.IndexFunc(azureVaults, func(suffix string) bool { return strings.HasSuffix(u.Host, suffix) })
	if !ok || vault < 0 || name == "" || strings.Count(name, "/") > 1 || u.RawQuery != "" {
		return nil, errors.New("the URL names no key")
	}
	return azureKeyWrapper{endpoint: "https://" + u.Host, key: name, audience: "https://" + azureVaults[vault][1:], cloud: cloud}, nil
}

type azureOperation struct {
	Algorithm string `json:"alg"`
	Value     string `json:"value"`
}

type azureResult struct {
	// Key names the key with its version.
	Key   string `json:"kid"`
	Value string `json:"value"`
}

// encrypt returns the key's version with the ciphertext: decryption needs that version,
// and the key may have a newer one by then.
func (k azureKeyWrapper) encrypt(ctx context.Context, plain []byte) ([]byte, error) {
	out, err := k.ask(ctx, k.key, "encrypt", base64.RawURLEncoding.EncodeToString(plain))
	if err != nil {
		return nil, err
	}
	_, version, ok := strings.Cut(out.Key, "/keys/"+strings.Split(k.key, "/")[0]+"/")
	if !ok || version == "" || out.Value == "" {
		return nil, errors.New("the response lacks the key's version or the ciphertext")
	}
	return []byte(version + " " + out.Value), nil
}

func (k azureKeyWrapper) decrypt(ctx context.Context, wrapped []byte) ([]byte, error) {
	version, value, ok := strings.Cut(string(wrapped), " ")
	if !ok {
		return nil, errors.New("unknown format of a wrapped data key")
	}
	out, err := k.ask(ctx, strings.Split(k.key, "/")[0]+"/"+version, "decrypt", value)
	if err != nil {
		return nil, err
	}
	plain, err := base64.RawURLEncoding.DecodeString(out.Value)
	if err != nil {
		// Don't quote the response, because it holds the key.
		return nil, errors.New("the response is not base64")
	}
	return plain, nil
}

func (k azureKeyWrapper) ask(ctx context.Context, key, what, value string) (out azureResult, err error) {
	if k.cloud.Azure == nil {
		return out, errNoIdentity
	}
	token, err := k.cloud.Azure(ctx, k.audience)
	if err != nil {
		return out, err
	}
	target := k.endpoint + "/keys/" + escapePath(key) + "/" + what + "?api-version=" + azureVersion
	err = postJSON(ctx, target, azureOperation{Algorithm: azureAlgorithm, Value: value}, &out, bearerToken(token))
	return out, err
}
