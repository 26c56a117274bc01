// Package azure stores objects in Azure Blob Storage and Data Lake Storage, and vends shared access signatures.
package azure

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// azureBatch is how many objects one request may name: Azure's own limit.
const azureBatch = 256

// dialect uses the Blob Service through azblob. It serves accounts with and without hierarchical namespaces, and
// supports conditional writes on both.
type dialect struct {
	client   *http.Client
	endpoint string // "" selects the account's default endpoint

	// One of these authorizes requests.
	accountKey string
	sasToken   string
	tokens     *storage.Bearer
}

func (a *dialect) container(ctx context.Context, bucket string) (*container.Client, error) {
	name, host, _ := strings.Cut(bucket, "@")
	account, err := a.service(ctx, host)
	if err != nil {
		return nil, err
	}
	return account.NewContainerClient(name), nil
}

func (a *dialect) blob(ctx context.Context, location string) (*blockblob.Client, error) {
	bucket, key := storepath.SplitBucket(location)
	c, err := a.container(ctx, bucket)
	if err != nil {
		return nil, err
	}
	return c.NewBlockBlobClient(key), nil
}

// onlyIfAbsent returns the condition that makes a write fail if the blob already exists.
func onlyIfAbsent() *blob.AccessConditions {
	return &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfNoneMatch: new(azcore.ETagAny)}}
}

// verified returns a reader for a request's body, together with the checksum that the store uses to verify the body.
func verified(body []byte) (io.ReadSeekCloser, blob.TransferValidationType) {
	sum := md5.Sum(body)
	return streaming.NopCloser(bytes.NewReader(body)), blob.TransferValidationTypeMD5(sum[:])
}

func (a *dialect) Create(ctx context.Context, location string, body []byte) error {
	b, err := a.blob(ctx, location)
	if err != nil {
		return err
	}
	content, checksum := verified(body)
	_, err = b.Upload(ctx, content, &blockblob.UploadOptions{
		AccessConditions: onlyIfAbsent(), TransactionalValidation: checksum,
		HTTPHeaders: &blob.HTTPHeaders{BlobContentType: new(storage.ContentType(location))},
	})
	return classifyAzblob(err)
}

func (a *dialect) Get(ctx context.Context, location string, part storage.ByteRange) (*http.Response, error) {
	b, err := a.blob(ctx, location)
	if err != nil {
		return nil, err
	}
	var response *http.Response
	_, err = b.DownloadStream(policy.WithCaptureResponse(ctx, &response), &blob.DownloadStreamOptions{
		Range: blob.HTTPRange{Offset: part.Offset, Count: part.Length},
	})
	switch {
	case err != nil:
		closeBody(response)
		return nil, classifyAzblob(err)
	case isAzureFolder(response.Header):
		closeBody(response)
		return nil, storage.ErrNotFound
	}
	return response, nil
}

// closeBody closes a response that the library has left open, if there is one.
func closeBody(response *http.Response) {
	if response != nil {
		_ = response.Body.Close()
	}
}

func (a *dialect) Stat(ctx context.Context, location string) error {
	b, err := a.blob(ctx, location)
	if err != nil {
		return err
	}
	var response *http.Response
	if _, err = b.GetProperties(policy.WithCaptureResponse(ctx, &response), nil); err == nil && isAzureFolder(response.Header) {
		return storage.ErrNotFound
	}
	return classifyAzblob(err)
}

// isAzureFolder reports whether a response describes a directory. In an account with a hierarchical namespace, directories are
// real. In other accounts, older clients write a marker blob in place of a directory.
func isAzureFolder(h http.Header) bool {
	return h.Get("X-Ms-Resource-Type") == "directory" || strings.EqualFold(h.Get("X-Ms-Meta-Hdi_isfolder"), "true")
}

// withSnapshots returns the options for deleting a blob that may have snapshots.
func withSnapshots() blob.DeleteOptions {
	return blob.DeleteOptions{DeleteSnapshots: new(blob.DeleteSnapshotsOptionTypeInclude)}
}

func (a *dialect) Remove(ctx context.Context, location string) error {
	b, err := a.blob(ctx, location)
	if err != nil {
		return err
	}
	_, err = b.Delete(ctx, new(withSnapshots()))
	return classifyAzblob(err)
}

func (a *dialect) BatchSize() int { return azureBatch }

func (a *dialect) RemoveBatch(ctx context.Context, bucket string, locations []string) (left []string, err error) {
	c, err := a.container(ctx, bucket)
	if err != nil {
		return nil, err
	}
	batch, err := c.NewBatchBuilder()
	if err != nil {
		return nil, classifyAzblob(err)
	}
	for _, location := range locations {
		_, key := storepath.SplitBucket(location)
		if err := batch.Delete(key, &container.BatchDeleteOptions{DeleteOptions: withSnapshots()}); err != nil {
			return nil, classifyAzblob(err)
		}
	}
	var response *http.Response
	reply, err := c.SubmitBatch(policy.WithCaptureResponse(ctx, &response), batch, nil)
	closeBody(response)
	if err != nil && response == nil { // A response that the library can't read confirms nothing.
		return nil, classifyAzblob(err)
	}
	confirmed := make(map[int]bool, len(locations))
	for _, item := range reply.Responses {
		var refusal *azcore.ResponseError
		if item.ContentID != nil {
			confirmed[*item.ContentID] = item.Error == nil || errors.As(item.Error, &refusal) && refusal.StatusCode == http.StatusNotFound
		}
	}
	for i, location := range locations {
		if !confirmed[i] {
			left = append(left, location)
		}
	}
	return left, nil
}

func (a *dialect) Page(ctx context.Context, _ *storage.Budget, location, from string) (objects []storage.Object, next string, err error) {
	bucket, key := storepath.SplitBucket(location)
	c, err := a.container(ctx, bucket)
	if err != nil {
		return nil, "", err
	}
	options := &container.ListBlobsFlatOptions{Include: container.ListBlobsInclude{Metadata: true}, MaxResults: new(int32(storage.PageSize))}
	if key != "" {
		options.Prefix = new(storage.FolderPrefix(key))
	}
	if from != "" {
		options.Marker = &from
	}
	listed, err := c.NewListBlobsFlatPager(options).NextPage(ctx)
	if err != nil {
		return nil, "", classifyAzblob(err)
	}
	incomplete := &storage.Failure{Kind: storage.ErrUnavailable, Cause: errors.New("the store's listing is incomplete"), Retry: true}
	if listed.Segment == nil {
		return nil, "", incomplete
	}
	for _, item := range listed.Segment.BlobItems {
		name, about := valueOf(item.Name), valueOf(item.Properties)
		if valueOf(about.ResourceType) == "directory" || strings.EqualFold(valueOf(item.Metadata["hdi_isfolder"]), "true") || strings.HasSuffix(name, "/") {
			continue
		}
		if name == "" || about.LastModified == nil {
			return nil, "", incomplete
		}
		objects = append(objects, storage.Object{Location: storepath.SchemeAzure + "://" + bucket + "/" + name, Size: valueOf(about.ContentLength), Modified: about.LastModified.UTC()})
	}
	return objects, valueOf(listed.NextMarker), nil
}

// valueOf returns the value of an optional field of a response. If field is nil, the result is the zero value.
func valueOf[T any](field *T) (value T) {
	if field != nil {
		value = *field
	}
	return value
}

func (a *dialect) DropCredentials() {
	if a.tokens != nil {
		a.tokens.Invalidate()
	}
}
