package storage

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"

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
		return &failure{kind: ErrDenied, cause: &mistake{cause: errors.New("the bucket does not exist"), fix: "create it, or correct its name"}}
	case "SignatureDoesNotMatch":
		return &failure{kind: ErrDenied, cause: &mistake{cause: cause, fix: "correct the secret access key (s3-secret-access-key, or the warehouse's credentials)"}}
	case "InvalidAccessKeyId":
		return &failure{kind: ErrDenied, cause: &mistake{cause: cause, fix: "correct the access key id (s3-access-key-id, or the warehouse's credentials)"}}
	case "RequestTimeTooSkewed":
		return &failure{kind: ErrDenied, cause: &mistake{cause: cause, fix: "synchronize the clocks of this machine and the store"}}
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
		return &failure{kind: ErrDenied, cause: &mistake{cause: cause, fix: "set the bucket's region (s3-region)"}, retry: response.Region != ""}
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

// explainTLS shortens the error of a failed handshake with S3 or its STS, and adds the fix. It returns nil for others.
func explainTLS(err error) error {
	if cause, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return &mistake{cause: cause, fix: "set s3-ca to the file of the CA that signed the store's certificate (floeberg init: --store-ca)"}
	}
	if cause, ok := errors.AsType[x509.HostnameError](err); ok {
		return &mistake{cause: cause, fix: "use a name from the store's certificate in the endpoint (s3-endpoint, s3-sts-endpoint)"}
	}
	if cause, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		return &mistake{cause: cause, fix: "check this machine's clock, and renew the store's certificate or the one in s3-ca"}
	}
	if errors.Is(err, http.ErrSchemeMismatch) {
		return &mistake{cause: http.ErrSchemeMismatch, fix: "enable TLS in the store, or start the endpoint with http://"}
	}
	return nil
}
