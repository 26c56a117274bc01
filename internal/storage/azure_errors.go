package storage

import (
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
)

// azureTransport sends the library's requests, and turns failures into errors with a class. The library's own errors
// would quote URLs, which may contain a signature.
type azureTransport struct{ client *http.Client }

// classifiedError carries an error of azureTransport through the library.
type classifiedError struct{ error }

// Do implements policy.Transporter.
func (t azureTransport) Do(r *http.Request) (*http.Response, error) {
	response, err := SendRequest(t.client, r)
	switch {
	case err != nil:
		return nil, classifiedError{ClassifyTransport(err)}
	case response.StatusCode/100 != 2:
		return nil, classifiedError{classifyAzure(r.Method, response)}
	case r.URL.Query().Has("comp"): // not the content of a blob
		response.Body = http.MaxBytesReader(nil, response.Body, MaxResponse)
	}
	return response, nil
}

// classifyAzblob gives an error of the library its class.
func classifyAzblob(err error) error {
	var classified classifiedError
	var unexpected *azcore.ResponseError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &classified):
		return classified.error
	case errors.As(err, &unexpected):
		err = fmt.Errorf("the store answered with the unexpected status %d", unexpected.StatusCode)
	}
	return ClassifyTransport(err)
}

// classifyAzure gives an unsuccessful answer its class. The code is in a header; the body explains it, but an answer
// to HEAD has none.
func classifyAzure(method string, response *http.Response) error {
	body, err := ReadResponse(response, nil)
	if err != nil {
		return err
	}
	var said struct{ Code, Message string }
	r := ErrorResponse{Status: response.StatusCode, Code: response.Header.Get("X-Ms-Error-Code")}
	// An answer of a proxy has another format; its text would not help.
	if xml.Unmarshal(body, &said) == nil {
		r.Message = said.Message
		if r.Code == "" {
			r.Code = said.Code
		}
	}
	switch r.Code {
	case "LeaseIdMissing", "BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold":
		if method == http.MethodPut {
			return &Failure{Kind: ErrExists, Cause: ErrTaken} // Only a blob that exists has a lease or is immutable.
		}
		return &Failure{Kind: ErrDenied, Cause: fmt.Errorf("a lease, a retention policy or a legal hold protects the blob: %w", r.Cause())}
	case "BlobAlreadyExists", "PathAlreadyExists", "ConditionNotMet", "TargetConditionNotMet",
		// for signatures that may create but not overwrite
		"UnauthorizedBlobOverwrite":
		return &Failure{Kind: ErrExists, Cause: ErrTaken}
	case "ContainerNotFound", "ContainerBeingDeleted", "ContainerDisabled", "FilesystemNotFound":
		return MissingBucket(ErrNotFound)
	case "BlobNotFound", "PathNotFound", "ResourceNotFound", "DirectoryIsNotEmpty":
		return ErrNotFound
	case "InvalidResourceName", "InvalidUri", "OutOfRangeInput":
		return &Failure{Kind: ErrInvalidLocation, Cause: r.Cause()}
	case "ResourceTypeMismatch", "PathConflict":
		return &Failure{Kind: ErrDenied, Cause: fmt.Errorf("there is a file in place of a folder, or a folder in place of a file: %w", r.Cause())}
	case "Md5Mismatch":
		return &Failure{Kind: ErrUnavailable, Cause: r.Cause(), Retry: true}
	}
	return r.Classify()
}
