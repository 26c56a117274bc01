package azure

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"

	"github.com/floeberg/floeberg/internal/storage"
)

// PartBytes returns the block size. A blob can have 50,000 blocks, so this size allows a blob of 390 GiB.
func (*dialect) PartBytes() int { return 8 << 20 }

func (*dialect) PartsAtOnce() int { return 2 }

// transfer uploads blocks, and then commits the list of blocks to create the blob. Azure deletes uncommitted blocks after a week,
// or when the next blob of that name is written.
type transfer struct {
	dialect  *dialect
	location string
	// own is a token that identifies this upload. Each block name contains it, so that isComplete can recognize the upload's blocks.
	own string
}

func (a *dialect) StartUpload(_ context.Context, location string) (storage.Transfer, error) {
	return &transfer{dialect: a, location: location, own: rand.Text()}, nil
}

// blockID returns the name of a block. Azure requires all block names within a blob to have the same length.
func (t *transfer) blockID(number int) string {
	return base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%s-%06d", t.own, number))
}

func (t *transfer) Send(ctx context.Context, part storage.UploadPart, _ bool) (string, error) {
	b, err := t.dialect.blob(ctx, t.location)
	if err != nil {
		return "", err
	}
	name := t.blockID(part.Number)
	content, checksum := verified(part.Body)
	_, err = b.StageBlock(ctx, name, content, &blockblob.StageBlockOptions{TransactionalValidation: checksum})
	return name, classifyAzblob(err)
}

func (t *transfer) Complete(ctx context.Context, tags []string, again bool) error {
	b, err := t.dialect.blob(ctx, t.location)
	if err != nil {
		return err
	}
	if again { // An earlier attempt may have created the blob.
		if ours, err := t.isComplete(ctx, b); err != nil || ours {
			return err
		}
	}
	_, err = b.CommitBlockList(ctx, tags, &blockblob.CommitBlockListOptions{
		AccessConditions: onlyIfAbsent(), HTTPHeaders: &blob.HTTPHeaders{BlobContentType: new(storage.ContentType(t.location))},
	})
	return classifyAzblob(err)
}

// isComplete reports whether the blob exists and consists of this upload's blocks.
func (t *transfer) isComplete(ctx context.Context, b *blockblob.Client) (bool, error) {
	list, err := b.GetBlockList(ctx, blockblob.BlockListTypeCommitted, nil)
	if err = classifyAzblob(err); err != nil && !errors.Is(err, storage.ErrNotFound) {
		return false, err
	}
	return slices.ContainsFunc(list.CommittedBlocks, func(block *blockblob.Block) bool { return valueOf(block.Name) == t.blockID(0) }), nil
}

// Abort does nothing, because uncommitted blocks can't be removed.
func (t *transfer) Abort(context.Context) error { return nil }
