package storage

import (
	"context"
	"fmt"
	"io"
	"time"
)

// Issuer makes credentials for the clients of a store. It is safe for concurrent use.
type Issuer interface {
	// Issue returns credentials for a grant.
	Issue(ctx context.Context, g Grant) (Issued, error)
	// Lifetime returns how long new credentials are valid. It is 0 if they don't expire.
	Lifetime() time.Duration

	io.Closer
}

// Grant is the access that a client gets.
type Grant struct {
	// Locations are canonical. Temporary credentials give access only to the objects below these locations.
	Locations []string

	// GetOnly are further canonical locations, in which the client may get objects, but not list, write or delete them. Only S3 has them.
	GetOnly []string

	// Write allows the client to write, besides reading and listing.
	Write bool

	// Delete allows a client that may write to delete too.
	Delete bool

	// Session is the name under which the store logs the requests that use the credentials.
	Session string
}

// Issued are credentials for clients.
type Issued struct {
	// ID is the public part of the credentials, which also appears in the store's log. If the credentials have no public part, ID
	// is a hash of the secret.
	ID string

	// Settings are the credentials as Iceberg clients take them. They are secret.
	Settings map[string]string `json:"-"`

	// Expires is the zero time if the credentials don't expire.
	Expires time.Time
}

// Format prints the public part only, so that no log shows the rest.
func (i Issued) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "credentials "+i.ID) }

// As returns a copy of c that accesses S3 with the issued credentials in i, as a client of the catalog would.
func (c Config) As(i Issued) Config {
	c.S3.AccessKeyID, c.S3.SecretAccessKey = i.Settings["s3.access-key-id"], i.Settings["s3.secret-access-key"]
	c.S3.SessionToken, c.S3.STS = i.Settings["s3.session-token"], STSConfig{}
	return c
}

const (
	// UsualLifetime is how long temporary credentials are valid in AWS and in most other stores.
	UsualLifetime = time.Hour

	// IssueTime is how long a request for credentials keeps starting new attempts. It is short, because a client is waiting for its table.
	IssueTime = 5 * time.Second
)
