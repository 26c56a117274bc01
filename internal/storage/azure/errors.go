package azure

import (
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// azureTransport sends the library's requests, and converts failures to the errors of package storage. The library's own errors
// would quote URLs, which may contain a signature.
type azureTransport struct{ client *http.Client }

// classifiedError marks an error from azureTransport, so that classifyAzblob can recognize the error when the Azure library returns it.
type classifiedError struct{ error }

// Do implements policy.Transporter.
func (t azureTransport) Do(r *http.Request) (*http.Response, error) {
	response, err := storage.SendRequest(t.client, r)
	switch {
	case err != nil:
		return nil, classifiedError{storage.ClassifyTransport(err)}
	case response.StatusCode/100 != 2:
		return nil, classifiedError{classifyAzure(r.Method, response)}
	case r.URL.Query().Has("comp"): // not the content of a blob
		response.Body = http.MaxBytesReader(nil, response.Body, storage.MaxResponse)
	}
	return response, nil
}

// classifyAzblob converts an azblob error to an error class of package storage.
func classifyAzblob(err error) error {
	var classified classifiedError
	var unexpected *azcore.ResponseError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &classified):
		return classified.error
	case errors.As(err, &unexpected):
		err = fmt.Errorf("the store responded with the unexpected status %d", unexpected.StatusCode)
	}
	return storage.ClassifyTransport(err)
}

// classifyAzure returns the classified error for an unsuccessful response. The error code is in a header. The body has
// the message, except in a response to HEAD.
func classifyAzure(method string, response *http.Response) error {
	body, err := storage.ReadResponse(response, nil)
	if err != nil {
		return err
	}
	var said struct{ Code, Message string }
	r := storage.ErrorResponse{Status: response.StatusCode, Code: response.Header.Get("X-Ms-Error-Code")}
	// Ignore a body that is not Azure's XML, such as a proxy's response. Its text would not help.
	if xml.Unmarshal(body, &said) == nil {
		r.Message = said.Message
		if r.Code == "" {
			r.Code = said.Code
		}
	}
	switch r.Code {
	case "LeaseIdMissing", "BlobImmutableDueToPolicy", "BlobImmutableDueToLegalHold":
		if method == http.MethodPut {
			return &storage.Failure{Kind: storage.ErrExists, Cause: storage.ErrTaken} // Only a blob that exists has a lease or is immutable.
		}
		return &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("a lease, a retention policy or a legal hold protects the blob: %w", r.Cause())}
	case "BlobAlreadyExists", "PathAlreadyExists", "ConditionNotMet", "TargetConditionNotMet",
		// Azure returns this code if the signature allows creating a blob, but not overwriting one.
		"UnauthorizedBlobOverwrite":
		return &storage.Failure{Kind: storage.ErrExists, Cause: storage.ErrTaken}
	case "ContainerNotFound", "ContainerBeingDeleted", "FilesystemNotFound":
		return &storage.Failure{Kind: storage.ErrDenied, Cause: storage.ErrNoBucket}
	case "ContainerDisabled":
		return storage.MissingBucket(storage.ErrNotFound)
	case "BlobNotFound", "PathNotFound", "ResourceNotFound", "DirectoryIsNotEmpty":
		return storage.ErrNotFound
	case "InvalidResourceName", "InvalidUri", "OutOfRangeInput":
		return &storage.Failure{Kind: storepath.ErrInvalid, Cause: r.Cause()}
	case "ResourceTypeMismatch", "PathConflict":
		return &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("there is a file in place of a directory, or a directory in place of a file: %w", r.Cause())}
	case "Md5Mismatch":
		return &storage.Failure{Kind: storage.ErrUnavailable, Cause: r.Cause(), Retry: true}
	}
	return r.Classify()
}
