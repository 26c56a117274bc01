package secret

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/openbao/openbao/api/v2"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

// vaultKeyWrapper is a key in the transit engine of HashiCorp Vault or OpenBao.
type vaultKeyWrapper struct {
	engine, key string
}

// openVault parses hashivault://KEY, with ?engine=NAME if the engine's path is not
// "transit". Vault's address and the token come from the environment.
func openVault(u *url.URL, _ Cloud) (keyWrapper, error) {
	k := vaultKeyWrapper{engine: "transit", key: strings.Trim(path.Join(u.Host, u.Path), "/")}
	for name, values := range u.Query() {
		if name != "engine" {
			return nil, errors.New("the only parameter is engine")
		}
		k.engine = strings.Trim(values[0], "/")
	}
	if k.key == "" || k.engine == "" {
		return nil, errors.New("the key's name is missing")
	}
	return k, nil
}

func (k vaultKeyWrapper) encrypt(ctx context.Context, plain []byte) ([]byte, error) {
	text, err := k.ask(ctx, "encrypt", "plaintext", base64.StdEncoding.EncodeToString(plain), "ciphertext")
	return []byte(text), err
}

func (k vaultKeyWrapper) decrypt(ctx context.Context, wrapped []byte) ([]byte, error) {
	text, err := k.ask(ctx, "decrypt", "ciphertext", string(wrapped), "plaintext")
	if err != nil {
		return nil, err
	}
	plain, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		// Don't return the decoder's error: it may contain part of the key.
		return nil, errors.New("the response is not base64")
	}
	return plain, nil
}

// ask calls an operation of the transit engine with one input field. The parameter wanted is the name of the response field to return.
func (k vaultKeyWrapper) ask(ctx context.Context, what, field, value, wanted string) (string, error) {
	client, err := newVaultClient()
	if err != nil {
		return "", err
	}
	response, err := client.Logical().WriteWithContext(ctx, k.engine+"/"+what+"/"+k.key, map[string]any{field: value})
	if err != nil {
		return "", vaultError(err)
	}
	if response != nil {
		if text, _ := response.Data[wanted].(string); text != "" {
			return text, nil
		}
	}
	return "", errors.New("the response has no " + wanted)
}

// renew extends the life of the token, and returns the time until the next renewal.
func (k vaultKeyWrapper) renew(ctx context.Context) (time.Duration, error) {
	client, err := newVaultClient()
	if err != nil {
		return checkInterval, err
	}
	response, err := client.Auth().Token().RenewSelfWithContext(ctx, 0)
	var refused *api.ResponseError
	if errors.As(err, &refused) && refused.StatusCode == http.StatusBadRequest {
		return checkInterval, nil // The token is not renewable. Root tokens never expire, and others may be replaced.
	}
	if err != nil {
		return checkInterval, fmt.Errorf("failed to renew Vault's token: %w", vaultError(err))
	}
	if response.Auth == nil || response.Auth.LeaseDuration == 0 { // The token never expires.
		return checkInterval, nil
	}
	return min(checkInterval, time.Duration(response.Auth.LeaseDuration)*time.Second/2), nil
}

// newVaultClient returns a client for Vault. Each call reads the environment variables and the files that they name, because tokens
// and certificates are rotated. The client follows redirects from a standby Vault node to the active one.
func newVaultClient() (*api.Client, error) {
	config := api.DefaultConfig()
	if config.Error != nil {
		return nil, config.Error
	}
	config.Address = cmp.Or(os.Getenv("VAULT_SERVER_URL"), config.AgentAddress, api.ReadBaoVariable(api.EnvVaultAddress))
	config.AgentAddress = ""
	if config.Address == "" {
		return nil, errors.New("VAULT_ADDR is not set in this node's environment: set it to Vault's address")
	}
	if err := checkEndpoint(config.Address); err != nil {
		return nil, err
	}
	config.HttpClient.Transport.(*http.Transport).DisableKeepAlives = true // Requests are rare.
	client, err := api.NewClient(config)
	if err != nil {
		return nil, err
	}
	if token := os.Getenv("VAULT_SERVER_TOKEN"); token != "" {
		client.SetToken(token)
	}
	if file := os.Getenv("VAULT_TOKEN_FILE"); file != "" {
		token, err := usertext.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("VAULT_TOKEN_FILE: %w", err)
		}
		client.SetToken(strings.TrimSpace(string(token)))
	}
	return client, nil
}

// vaultError puts the library's error on one line.
func vaultError(err error) error {
	var refused *api.ResponseError
	if errors.As(err, &refused) {
		return fmt.Errorf("status %d: %.*s", refused.StatusCode, maxReason, strings.Join(refused.Errors, "; "))
	}
	return err
}

// escapePath escapes each part of a path.
func escapePath(text string) string {
	parts := strings.Split(text, "/")
	for i, part := range parts {
		parts[i] = url.PathEscape(part)
	}
	return strings.Join(parts, "/")
}
