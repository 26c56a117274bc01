package storage

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/minio/minio-go/v7"
)

// classifyS3 gives an error of the client library its class. The store's error code counts first, then the HTTP
// status: compatible stores agree on the codes better than on the statuses.
func classifyS3(err error) error {
	if err == nil || errors.Is(err, ErrTooLarge) {
		return err
	}
	var response minio.ErrorResponse
	if !errors.As(err, &response) {
		return classifyTransport(cmp.Or(explainTLS(err), err))
	}
	answer := errorAnswer{status: response.StatusCode, code: response.Code, message: response.Message}
	cause := answer.cause()
	switch response.Code {
	case "NoSuchKey", "NoSuchVersion":
		return ErrNotFound
	case "NoSuchBucket":
		return &failure{kind: ErrDenied, cause: &mistake{errors.New("the bucket does not exist"), "create it, or correct its name"}}
	case "SignatureDoesNotMatch":
		return &failure{kind: ErrDenied, cause: &mistake{cause, "correct the secret access key (s3-secret-access-key, or the warehouse's credentials)"}}
	case "InvalidAccessKeyId":
		return &failure{kind: ErrDenied, cause: &mistake{cause, "correct the access key id (s3-access-key-id, or the warehouse's credentials)"}}
	case "RequestTimeTooSkewed":
		return &failure{kind: ErrDenied, cause: &mistake{cause, "synchronize the clocks of this machine and the store"}}
	case "PreconditionFailed":
		return &failure{kind: ErrExists, cause: errTaken}
	case "KeyTooLongError", "KeyTooLong", "InvalidURI", "XMinioInvalidObjectName":
		return &failure{kind: ErrInvalidLocation, cause: cause}
	case "EntityTooLarge":
		return &failure{kind: ErrTooLarge, cause: cause}
	case "ExpiredToken", "ExpiredTokenException":
		return &failure{kind: ErrDenied, cause: errors.Join(cause, errExpired), retry: true}
	case "RequestTimeout", "SlowDown", "SlowDownRead", "SlowDownWrite", "Throttling", "ThrottlingException",
		"RequestThrottled", "RequestLimitExceeded", "InternalError", "ServiceUnavailable",
		"OperationAborted":
		return &failure{kind: ErrUnavailable, cause: cause, retry: true}
	case "ConditionalRequestConflict":
		return &failure{kind: ErrUnavailable, cause: fmt.Errorf("%w: %w", ErrConflict, cause), retry: true}
	case "AuthorizationHeaderMalformed", "InvalidRegion":
		// With the bucket's region in the answer, the library corrects the next request.
		return &failure{kind: ErrDenied, cause: &mistake{cause, "set the bucket's region (s3-region)"}, retry: response.Region != ""}
	case "MethodNotAllowed":
		return &failure{kind: ErrDenied, cause: cause}
	case "NotImplemented":
		return &failure{kind: ErrDenied, cause: errors.Join(cause, errUnsupported)}
	}
	if response.StatusCode < 300 {
		// A success with an invalid body, or an error of the library's own.
		return &failure{kind: ErrUnavailable, cause: cause, retry: true}
	}
	return answer.classify()
}

// classifyTransport gives a call without an answer its class: there was no connection, a broken one, a truncated body
// or no credentials.
func classifyTransport(err error) error {
	var (
		authority   x509.UnknownAuthorityError
		hostname    x509.HostnameError
		certificate x509.CertificateInvalidError
	)
	hopeless := errors.As(err, &authority) || errors.As(err, &hostname) || errors.As(err, &certificate) ||
		errors.Is(err, errNoCredentials) || errors.Is(err, context.Canceled) ||
		strings.Contains(err.Error(), "server gave HTTP response to HTTPS client")
	return &failure{kind: ErrUnavailable, cause: err, retry: !hopeless}
}

// describeAnswer puts a store's answer on one short line.
func describeAnswer(status int, code, message string) string {
	said := strings.TrimSpace(code)
	if status != 0 {
		said = strings.TrimSpace(fmt.Sprintf("%d %s", status, strings.TrimPrefix(said, fmt.Sprint(status))))
	}
	const shown = 300
	message, _, _ = strings.Cut(strings.TrimSpace(strings.ToValidUTF8(message, "")), "\n")
	if message = strings.TrimSpace(message); message != "" && message != code {
		if len(message) > shown {
			message = strings.ToValidUTF8(message[:shown], "") + "…"
		}
		said += ": " + message
	}
	return said
}

// missingBucket replaces ErrNotFound in a call that creates or lists something: there a 404 means that the bucket, or
// Azure's container, is missing.
func missingBucket(err error) error {
	if errors.Is(err, ErrNotFound) {
		return &failure{kind: ErrDenied, cause: errors.New("the bucket or container does not exist")}
	}
	return err
}
