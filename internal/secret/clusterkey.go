package secret

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path"
	"strings"
	"time"
)

// The URL schemes of secret keys that the node reads itself.
const (
	schemeFile = "file"
	schemeEnv  = "env"
)

// services are the supported key management services by URL scheme. The schemes are those of gocloud.dev/secrets. This package
// makes the few HTTP calls itself, because the cloud providers' client libraries would double the binary's size.
var services = map[string]service{
	"hashivault":    {form: "hashivault://KEY", open: openVault},
	"awskms":        {form: "awskms://alias/NAME?region=REGION", open: openAWS},
	"gcpkms":        {form: "gcpkms://projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/KEY", open: openGCP},
	"azurekeyvault": {form: "azurekeyvault://VAULT.vault.azure.net/keys/KEY", open: openAzure},
}

// service is a key management service.
type service struct {
	// form is a template of the service's URLs, for error messages.
	form string
	// open parses a URL. It makes no request.
	open func(*url.URL, Cloud) (keyWrapper, error)
}

// settingPrefix is the prefix of the environment variables that configure floeberg.
const settingPrefix = "FLOEBERG_"

// CheckURL validates the URL of a secret key. It reads a key from a file or the
// environment, but makes no request to a service.
func CheckURL(address string) error {
	_, err := parseURL(address, Cloud{})
	return err
}

// clusterKey is a secret key: a key that encrypts ("wraps") data keys.
type clusterKey struct {
	// name identifies the key in status and logs; it is not secret.
	name string
	// scheme identifies the service.
	scheme     string
	keyWrapper keyWrapper
}

func parseURL(address string, cloud Cloud) (*clusterKey, error) {
	// Don't quote the address in the error: the user may have passed the key itself instead of a URL.
	u, err := url.Parse(address)
	if err != nil || u.Scheme == "" {
		return nil, fmt.Errorf("%w: expected %s", ErrBadKey, keyForms)
	}
	if u.User != nil {
		return nil, fmt.Errorf("%w: remove the credentials from the URL and set them in the environment", ErrBadKey)
	}
	switch u.Scheme {
	case schemeFile:
		if u.Host != "" || !path.IsAbs(u.Path) || u.RawQuery != "" {
			return nil, fmt.Errorf("%w: expected an absolute path, file:///PATH", ErrBadKey)
		}
		key, err := readKeyFile(u.Path)
		if err != nil {
			return nil, err
		}
		return localKey(key)
	case schemeEnv:
		name := strings.TrimPrefix(address, schemeEnv+"://")
		switch {
		case name == "" || strings.ContainsAny(name, "/?#=%:@ "):
			return nil, fmt.Errorf("%w: expected the name of a variable, env://NAME", ErrBadKey)
		case strings.HasPrefix(name, settingPrefix):
			return nil, fmt.Errorf("%w: variables that begin with %s are settings: use another name", ErrBadKey, settingPrefix)
		}
		key, err := readKeyVariable(name)
		if err != nil {
			return nil, err
		}
		return localKey(key)
	}
	service, known := services[u.Scheme]
	if !known {
		return nil, fmt.Errorf("%w: unknown scheme %s://: use %s", ErrBadKey, u.Scheme, keyForms)
	}
	k, err := service.open(u, cloud)
	if err != nil {
		return nil, fmt.Errorf("%w: expected %s: %w", ErrBadKey, service.form, err)
	}
	return &clusterKey{name: u.Scheme + "://" + u.Host + u.Path, scheme: u.Scheme, keyWrapper: k}, nil
}

// keyForms are the forms of a secret key's URL, for messages.
const keyForms = "file:///PATH, env://NAME, hashivault://KEY, awskms://…, gcpkms://… or azurekeyvault://…"

func localKey(key []byte) (*clusterKey, error) {
	k, err := newLocalKeyWrapper(key)
	if err != nil {
		return nil, err
	}
	return &clusterKey{name: localName(key), scheme: schemeFile, keyWrapper: k}, nil
}

// local reports whether the node holds the key itself. If a local key fails to unwrap a
// data key, retrying can't help.
func (k *clusterKey) local() bool { return k.scheme == schemeFile }

// serviceTimeout bounds a request to a key management service.
const serviceTimeout = 10 * time.Second

func (k *clusterKey) wrap(ctx context.Context, key []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, serviceTimeout)
	defer cancel()
	wrapped, err := k.keyWrapper.encrypt(ctx, key)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", k.name, err)
	}
	return wrapped, nil
}

func (k *clusterKey) unwrap(ctx context.Context, wrapped []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, serviceTimeout)
	defer cancel()
	key, err := k.keyWrapper.decrypt(ctx, wrapped)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: %w", k.name, err)
	case len(key) != keyBytes:
		return nil, fmt.Errorf("%s: the unwrapped data key has %d bytes, want %d", k.name, len(key), keyBytes)
	}
	return key, nil
}

// keyring has the node's secret keys. The first one wraps new data keys; the others are
// earlier keys that only unwrap.
type keyring []*clusterKey

func openKeyring(current string, previous []string, cloud Cloud) (keyring, error) {
	if current == "" {
		if len(previous) > 0 {
			return nil, fmt.Errorf("%w: a previous key is set, but no current one: set --secret-key", ErrBadKey)
		}
		return nil, nil
	}
	var ring keyring
	for _, address := range append([]string{current}, previous...) {
		key, err := parseURL(address, cloud)
		if err != nil {
			return nil, err
		}
		ring = append(ring, key)
	}
	return ring, nil
}

func (r keyring) names() []string {
	out := make([]string, 0, len(r))
	for _, k := range r {
		out = append(out, k.name)
	}
	return out
}

// unwrap decrypts a data key that was wrapped by the secret key called name. It tries this node's secret keys with that name first,
// and then the node's other keys in the same key management service. The name alone is not reliable: nodes may know one key by
// different names, and a name may now point to another key.
func (r keyring) unwrap(ctx context.Context, name string, wrapped []byte) ([]byte, error) {
	if len(r) == 0 {
		return nil, ErrNoKey
	}
	scheme, _, _ := strings.Cut(name, ":")
	able := append(r.filter(func(k *clusterKey) bool { return k.name == name }),
		r.filter(func(k *clusterKey) bool { return k.name != name && !k.local() && k.scheme == scheme })...)
	if len(able) == 0 {
		return nil, fmt.Errorf("%w: needed is %s, this node has %s", ErrWrongKey, name, strings.Join(r.names(), ", "))
	}
	var failed []error
	for _, k := range able {
		key, err := k.unwrap(ctx, wrapped)
		if err == nil {
			return key, nil
		}
		failed = append(failed, err)
	}
	if able[0].local() {
		return nil, fmt.Errorf("%w: the data key is damaged: %w", ErrDamaged, errors.Join(failed...))
	}
	return nil, fmt.Errorf("%w: %w", ErrUnavailable, errors.Join(failed...))
}

func (r keyring) filter(fits func(*clusterKey) bool) (out keyring) {
	for _, k := range r {
		if fits(k) {
			out = append(out, k)
		}
	}
	return out
}
