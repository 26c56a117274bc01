package config

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/secret"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// parsePath parses the path or the file:// URL of a file or folder.
func parsePath(field func(*Config) *string) func(*Config, string) error {
	return func(c *Config, value string) error {
		*field(c) = usertext.Path(value)
		if strings.HasPrefix(strings.ToLower(*field(c)), "file://") {
			return errors.New("expected a path, or file:///PATH with three slashes")
		}
		return notEmpty(value)
	}
}

// A resolver checks a value and returns it as a URL.
type resolver func(value string) (string, error)

func parseURL(field func(*Config) *string, resolve resolver) func(*Config, string) error {
	return func(c *Config, value string) (err error) {
		*field(c), err = resolve(value)
		return err
	}
}

func parseURLs(field func(*Config) *[]string, resolve resolver) func(*Config, string) error {
	return func(c *Config, value string) (err error) {
		items := splitList(value)
		for i, item := range items {
			if items[i], err = resolve(item); err != nil {
				return err
			}
		}
		*field(c) = items
		return nil
	}
}

// location resolves a folder or a location in an object store.
func location(value string) (string, error) {
	value = usertext.LocalLocation(value)
	return value, storeURL(value)
}

// secretKeyURL resolves the URL of a secret key, or the path of its file. Its errors don't quote the path of a
// missing file, because the value may be the key itself.
func secretKeyURL(value string) (string, error) {
	if !strings.Contains(value, ":/") {
		path, err := filepath.Abs(value)
		if err == nil {
			_, err = os.Stat(path)
		}
		if missing, ok := errors.AsType[*fs.PathError](err); ok {
			return "", fmt.Errorf("expected the path of a key file (%w), or a URL such as file:///PATH or env://NAME", missing.Err)
		}
		value = (&url.URL{Scheme: "file", Path: path}).String()
	}
	return value, secret.CheckURL(value)
}

func storeURL(value string) error {
	// In a location, a percent sign stands for itself.
	u, err := url.Parse(strings.ReplaceAll(value, "%", "%25"))
	if err != nil || u.Scheme == "" {
		return errors.New("expected an absolute path, ./PATH, file:///PATH, s3://BUCKET/PATH, gs://BUCKET/PATH or abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/PATH")
	}
	switch scheme := strings.ToLower(u.Scheme); scheme {
	case "file":
		if u.Host != "" && u.Host != "localhost" || !strings.HasPrefix(u.Path, "/") {
			return errors.New("expected an absolute path, file:///PATH")
		}
	case "s3", "s3a", "s3n":
		if u.Host == "" {
			return errors.New("expected s3://BUCKET/PATH")
		}
	case "gs":
		if u.Host == "" {
			return errors.New("expected gs://BUCKET/PATH")
		}
	case "abfss", "abfs":
		// url.Parse reads CONTAINER@ACCOUNT as a user name and a host.
		if u.User.Username() == "" || !strings.Contains(u.Host, ".dfs.") {
			return errors.New("expected abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/PATH")
		}
	case "wasb", "wasbs":
		return fmt.Errorf("%s:// is an older scheme: use abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/PATH", scheme)
	default:
		return fmt.Errorf("unknown scheme %s://: use file://, s3://, gs:// or abfss://", scheme)
	}
	_, err = storepath.Canonical(value)
	return err
}
