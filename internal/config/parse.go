package config

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/clienthost"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// A check validates a value. If the value is invalid, the check returns an error that describes the expected format.
type check func(value string) error

var errEmpty = errors.New("must not be empty")

func parseText(field func(*Config) *string, checks ...check) func(*Config, string) error {
	return func(c *Config, value string) error {
		for _, ok := range checks {
			if err := ok(value); err != nil {
				return err
			}
		}
		*field(c) = value
		return nil
	}
}

// splitList splits a comma-separated list. It ignores trailing commas, which scripts produce.
func splitList(value string) []string {
	var items []string
	for item := range strings.SplitSeq(value, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

func parseList(field func(*Config) *[]string, each ...check) func(*Config, string) error {
	return func(c *Config, value string) error {
		items := splitList(value)
		for _, item := range items {
			for _, ok := range each {
				if err := ok(item); err != nil {
					return err
				}
			}
		}
		*field(c) = items
		return nil
	}
}

func parseBool(field func(*Config) *bool) func(*Config, string) error {
	return func(c *Config, value string) error {
		switch strings.ToLower(value) {
		case "true", "on", "yes", "1":
			*field(c) = true
		case "false", "off", "no", "0":
			*field(c) = false
		default:
			return errors.New("expected on or off")
		}
		return nil
	}
}

func parseCount(field func(*Config) *int, least, most int) func(*Config, string) error {
	return func(c *Config, value string) error {
		n, err := strconv.Atoi(value)
		if err != nil || n < least || n > most {
			return fmt.Errorf("expected a number from %d to %d", least, most)
		}
		*field(c) = n
		return nil
	}
}

func parseDuration(field func(*Config) *time.Duration, least, most time.Duration) func(*Config, string) error {
	return func(c *Config, value string) error {
		d, err := timetext.ParseDuration(value)
		if err != nil || d < least || d > most {
			return fmt.Errorf("expected a duration with a unit (as in 5s, 1h30m or 7d) from %s to %s", timetext.FormatDuration(least), timetext.FormatDuration(most))
		}
		*field(c) = d
		return nil
	}
}

func oneOf[T ~string](field *T, value string, known ...T) error {
	names := make([]string, len(known))
	for i, k := range known {
		if value == string(k) {
			*field = k
			return nil
		}
		names[i] = string(k)
	}
	return fmt.Errorf("expected %s", orList(names))
}

// ParseLogLevel returns the log level with the given name.
func ParseLogLevel(name string) (slog.Level, error) {
	known := map[string]slog.Level{
		"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError,
	}
	level, ok := known[strings.ToLower(name)]
	if !ok {
		return 0, errors.New("expected debug, info, warn or error")
	}
	return level, nil
}

func orList(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:len(names)-1], ", ") + " or " + names[len(names)-1]
}

func notEmpty(value string) error {
	if value == "" {
		return errEmpty
	}
	return nil
}

// oneWord refuses values that are unsafe in a header, a metric label or a log line.
func oneWord(value string) error {
	if value == "" {
		return errEmpty
	}
	for _, r := range value {
		if r <= ' ' || r == 0x7F {
			return errors.New("must not contain spaces or control characters")
		}
	}
	if len(value) > 255 {
		return errors.New("must not be longer than 255 bytes")
	}
	return nil
}

// reservedNames are fixed parts of the protocol's paths, which a warehouse's name would shadow.
var reservedNames = map[string]bool{"config": true, "oauth": true, "namespaces": true, "tables": true, "views": true, "transactions": true}

// CheckWarehouseName refuses invalid warehouse names. The error's text is worded to follow the name in a message.
func CheckWarehouseName(value string) error {
	if err := oneWord(value); err != nil {
		return err
	}
	if strings.ContainsAny(value, "/%?#\\") || value == "." || value == ".." {
		return errors.New("must be a single path segment without /, %, ?, # and \\")
	}
	if reservedNames[value] {
		return errors.New("is reserved by the protocol's paths: choose another name")
	}
	return nil
}

func splitAddress(value string) (host string, port int, err error) {
	host, service, err := net.SplitHostPort(value)
	if err != nil {
		return "", 0, errors.New("expected HOST:PORT")
	}
	port, err = strconv.Atoi(service)
	if err != nil || port < 0 || port > 65535 {
		return "", 0, errors.New("expected a port from 0 to 65535")
	}
	return host, port, usertext.Lookalike(host)
}

func listenAddress(value string) error {
	_, _, err := splitAddress(value)
	return err
}

func advertiseAddress(value string) error {
	host, port, err := splitAddress(value)
	if err != nil {
		return err
	}
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		return errors.New("expected an address that others can reach")
	}
	if port == 0 {
		return errors.New("expected a port from 1 to 65535")
	}
	return nil
}

func clientEndpoint(value string) error {
	return httpURL(strings.ReplaceAll(value, clienthost.Placeholder, "host"))
}

func accountKey(value string) error {
	if _, err := base64.StdEncoding.DecodeString(value); err != nil {
		return errors.New("expected base64, as Azure shows the account's keys")
	}
	return nil
}

func sasToken(value string) error {
	query, err := url.ParseQuery(strings.TrimPrefix(value, "?"))
	if err != nil || query.Get("sig") == "" {
		return errors.New("expected a shared access signature, sv=…&sig=…")
	}
	return nil
}

func httpURL(value string) error {
	u, err := url.Parse(value)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return errors.New("expected a URL, http://… or https://…")
	}
	return usertext.Lookalike(value)
}

func gossipKey(c *Config, value string) error {
	k, err := base64.StdEncoding.DecodeString(value)
	if err != nil || len(k) != 16 && len(k) != 24 && len(k) != 32 {
		return errors.New("expected base64 of 16, 24 or 32 bytes, such as from: floeberg cluster keyring generate")
	}
	c.GossipKey = k
	return nil
}

// NewGossipKey returns a random value for gossip-key.
func NewGossipKey() string {
	key := make([]byte, 32) // AES-256
	_, _ = rand.Read(key)   // never fails
	return base64.StdEncoding.EncodeToString(key)
}
