package warehouse

import (
	"encoding/json"
	"log/slog"
	"net/url"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// Credentials are a warehouse's own credentials for its object store.
type Credentials struct {
	// AccessKeyID and SecretAccessKey are for s3://.
	AccessKeyID     string `json:"access_key_id,omitempty"`
	SecretAccessKey string `json:"secret_access_key,omitempty"`
	// ServiceAccountKey is for gs://: the key file of a service account.
	ServiceAccountKey string `json:"service_account_key,omitempty"`
	// AccountKey or SASToken is for abfss://.
	AccountKey string `json:"account_key,omitempty"`
	SASToken   string `json:"sas_token,omitempty"`
}

const hidden = "(credentials)"

// String hides the credentials from fmt.
func (Credentials) String() string { return hidden }

// GoString hides the credentials from %#v.
func (Credentials) GoString() string { return hidden }

// LogValue hides the credentials from slog.
func (Credentials) LogValue() slog.Value { return slog.StringValue(hidden) }

// maxCredentialBytes bounds each field; a service account's key has about 2,400 bytes.
const maxCredentialBytes = 16 << 10

// check validates the credentials for a URL scheme and returns their public name, such as
// an access key's id.
func (c *Credentials) check(scheme string) (name string, err error) {
	given := map[string]string{
		"access_key_id": c.AccessKeyID, "secret_access_key": c.SecretAccessKey, "service_account_key": c.ServiceAccountKey,
		"account_key": c.AccountKey, "sas_token": c.SASToken,
	}
	want := map[string][]string{
		"s3": {"access_key_id", "secret_access_key"}, "gs": {"service_account_key"}, "abfss": {"account_key", "sas_token"},
	}[scheme]
	if want == nil {
		return "", invalid("locations of %s:// take no credentials", scheme)
	}
	count := 0
	for _, field := range want {
		if given[field] != "" {
			count++
		}
		if len(given[field]) > maxCredentialBytes {
			return "", invalid("credentials: %s has more than %d bytes", field, maxCredentialBytes)
		}
		delete(given, field)
	}
	for field, value := range given {
		if value != "" {
			return "", invalid("credentials: %s is not for %s://", field, scheme)
		}
	}
	switch {
	case scheme == "s3" && count != 2:
		return "", invalid("credentials: access_key_id and secret_access_key are both needed")
	case scheme == "s3":
		if err := usertext.Lookalike(c.AccessKeyID + c.SecretAccessKey); err != nil {
			return "", invalid("credentials: the access key %v", err)
		}
		if strings.ContainsFunc(c.AccessKeyID+c.SecretAccessKey, func(r rune) bool { return r <= ' ' || r >= 0x7F }) {
			return "", invalid("credentials: an access key must have printable ASCII characters only, without spaces")
		}
		return "access key " + c.AccessKeyID, nil
	case scheme == "gs" && count == 1:
		return c.serviceAccount()
	case scheme == "gs":
		return "", invalid("credentials: service_account_key is needed")
	case count != 1:
		return "", invalid("credentials: one of account_key and sas_token is needed")
	case c.SASToken != "":
		return "shared access signature", nil
	}
	return "account key", nil
}

// serviceAccount validates a service account's key and returns the account's name. It refuses Google's other kinds of credential
// files, because they could make a node run a command, read a file or contact any address.
func (c *Credentials) serviceAccount() (name string, err error) {
	var key struct {
		Type  string `json:"type"`
		Email string `json:"client_email"`
		Token string `json:"token_uri"`
	}
	if err := json.Unmarshal([]byte(c.ServiceAccountKey), &key); err != nil {
		// Omit the parser's error, because it may quote the key.
		return "", invalid("credentials: service_account_key is not JSON")
	}
	if key.Type != "service_account" || key.Email == "" {
		return "", invalid("credentials: service_account_key is not the key file of a service account")
	}
	if issuer, err := url.Parse(key.Token); key.Token != "" && (err != nil || issuer.Scheme != "https" || !strings.HasSuffix(issuer.Host, ".googleapis.com")) {
		return "", invalid("credentials: service_account_key gets its tokens from %q, which is not Google", ledger.Brief(key.Token))
	}
	return "service account " + key.Email, nil
}

// The constant kind identifies warehouses' credentials among the encrypted secrets; see secret.Owner.
const kind = "warehouse"

// purpose returns the encryption purpose of a warehouse's credentials.
func purpose(name string) string { return kind + "/" + name + "/credentials" }

// stsOf returns the settings of the Security Token Service in a record.
func stsOf(store *state.WarehouseStore) storage.STSConfig {
	return storage.STSConfig{Endpoint: store.GetStsEndpoint(), Role: store.GetStsRole(), ExternalID: store.GetStsExternalId()}
}

// apply replaces the node's credentials and settings in cfg with those of a warehouse.
func (c *Credentials) apply(cfg *storage.Config, scheme string, store *state.WarehouseStore) {
	switch scheme {
	case "s3":
		cfg.S3 = storage.S3Config{
			Endpoint: store.GetEndpoint(), Region: store.GetRegion(), PathStyle: store.GetPathStyle(), HostStyle: store.GetHostStyle(),
			AccessKeyID: c.AccessKeyID, SecretAccessKey: c.SecretAccessKey,
			STS: stsOf(store),
		}
	case "gs":
		cfg.GCS = storage.GCSConfig{Endpoint: store.GetEndpoint(), ServiceAccountKey: []byte(c.ServiceAccountKey)}
	case "abfss":
		cfg.Azure = storage.AzureConfig{Endpoint: store.GetEndpoint(), AccountKey: c.AccountKey, SASToken: c.SASToken}
	}
}
