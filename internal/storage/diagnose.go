package storage

import (
	"errors"
	"net"
	"strings"
)

// ConfigError is a failure that a wrong setting usually causes.
type ConfigError struct {
	Cause error
	Fix   string
}

// Error returns the cause and the fix.
func (m *ConfigError) Error() string { return strings.TrimSuffix(m.Cause.Error(), ".") + "; " + m.Fix }

// Unwrap returns the cause.
func (m *ConfigError) Unwrap() error { return m.Cause }

// Diagnose returns a short cause and a fix if err is usually caused by a wrong setting. For other errors, both results are empty.
func Diagnose(err error) (cause, fix string) {
	if m, ok := errors.AsType[*ConfigError](err); ok {
		return strings.TrimSuffix(m.Cause.Error(), "."), m.Fix
	}
	if unreached, ok := errors.AsType[*net.OpError](err); ok {
		return unreached.Error(), "check the endpoint's host and port, DNS and firewalls"
	}
	if errors.Is(err, ErrNoCredentials) {
		return "there are no credentials for the store", "set s3-access-key-id and s3-secret-access-key (floeberg init: --credentials)"
	}
	return "", ""
}
