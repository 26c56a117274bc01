package engines

import (
	"context"
	"fmt"
	"net/url"
	"strings"
	"unicode"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// Target is the warehouse that an engine connects to.
type Target struct {
	management.Connection
	// Warehouse is the warehouse's name, optionally followed by @ and a point in time.
	Warehouse string
	// Address is the URL of a node or load balancer.
	Address string
	// Key is the API key to embed in the generated configuration. If it is empty, the configuration uses a variable or
	// a placeholder instead.
	Key string
	// TokenCommand is a command line that prints the token or key saved by "floeberg login". It is nil without a login.
	TokenCommand []string
	// LoginToken is true if the engine may get a login token, which can't be refreshed.
	LoginToken bool
	// CA is the absolute path of the catalog's private CA certificate on the engine's machines, or "". Files derived
	// from it are stored next to it.
	CA string
	// Version is the engine's version, such as 3.5 or 3.5.1, or "" for the default.
	Version string
	// OwnCredentials is true if the engine has credentials for the store.
	OwnCredentials bool
}

// Load returns a Target for the client's warehouse at the given address. It needs only the permission to connect.
func Load(ctx context.Context, c *client.Client, address string) (t Target, err error) {
	t.Address = strings.TrimRight(address, "/")
	if t.Warehouse, err = c.Warehouse(ctx); err != nil {
		return t, err
	}
	name, _, _ := strings.Cut(t.Warehouse, "@")
	err = c.Get(ctx, "/management/v1/warehouses/"+url.PathEscape(name)+"/connection", nil, &t.Connection)
	return t, err
}

// The kinds of stores.
const (
	storeS3     = "s3"
	storeGoogle = "gs"
	storeAzure  = "abfss"
	storeFolder = "file"
)

// Names of storage settings that some engines don't read from the catalog's responses.
const (
	s3Endpoint   = "s3.endpoint"
	s3Region     = "s3.region"
	s3PathStyle  = "s3.path-style-access"
	s3Encryption = "s3.sse.type"
	s3Chunks     = "s3.chunked-encoding-enabled"
	gcsEndpoint  = "gcs.service.host"
)

func (t *Target) secure() bool { return strings.HasPrefix(t.Address, "https:") }

// private reports whether the engine must be configured to trust the catalog's CA.
func (t *Target) private() bool { return t.secure() && t.CA != "" }

func (t *Target) pathStyle() bool { return strings.EqualFold(t.Settings[s3PathStyle], "true") }

// check rejects values that can't be quoted safely in an engine's configuration. Spark, Trino and Kafka Connect expand ${…}, which can
// refer to the engine's secrets. By putting ${…} into a store endpoint, a warehouse's manager could make the engine send its secrets to
// another server.
func (t *Target) check() error {
	values := [][2]string{{"the address", t.Address}, {"the warehouse's name", t.Warehouse}, {"the key", t.Key}, {"the CA's path", t.CA}}
	for _, key := range []string{s3Endpoint, s3Region, gcsEndpoint} {
		values = append(values, [2]string{"the warehouse's client setting " + key, t.Settings[key]})
	}
	for _, v := range values {
		if strings.Contains(v[1], "${") || strings.ContainsFunc(v[1], func(r rune) bool { return !unicode.IsPrint(r) }) {
			return fmt.Errorf(`%s contains "${" or an invisible character, which engines would not read as text: change it`, v[0])
		}
	}
	if strings.ContainsAny(t.CA, `"\`) {
		return fmt.Errorf("the path %s has a double quote or a backslash, which Java's options can't hold: move the file", t.CA)
	}
	return nil
}
