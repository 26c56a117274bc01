package storage

import (
	"errors"
	"net"
	"strings"
)

// mistake is a failure that a wrong setting usually causes.
type mistake struct {
	cause error
	fix   string
}

// Error returns the cause and the fix.
func (m *mistake) Error() string { return strings.TrimSuffix(m.cause.Error(), ".") + "; " + m.fix }

// Unwrap returns the cause.
func (m *mistake) Unwrap() error { return m.cause }

// Diagnose returns the short cause and the fix of an error that a wrong setting usually causes, and else nothing.
func Diagnose(err error) (cause, fix string) {
	if m, ok := errors.AsType[*mistake](err); ok {
		return strings.TrimSuffix(m.cause.Error(), "."), m.fix
	}
	if unreached, ok := errors.AsType[*net.OpError](err); ok {
		return unreached.Error(), "check the endpoint's host and port, DNS and firewalls"
	}
	if errors.Is(err, errNoCredentials) {
		return "there are no credentials for the store", "set s3-access-key-id and s3-secret-access-key (floeberg init: --credentials)"
	}
	return "", ""
}
