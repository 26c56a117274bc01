package warehouses

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

func TestKeyFilesOfAWSAndMinIO(t *testing.T) {
	t.Parallel()
	const id, secret = "AKIAEXAMPLE", "+hush/hush"
	file := strings.NewReplacer("$I", id, "$S", secret).Replace
	for _, text := range []string{
		"Access key ID,Secret access key\r\n$I,$S\r\n",
		"User name,Password,Access key ID,Secret access key,Console login link\netl,,$I,$S,https://example.com/console",
		"\n\"User Name\";\"Access Key Id\";\"Secret Access Key\"\n;;\n\"etl\";\"$I\";\"$S\"\n;;\n",
		"sep=;\rAccess key ID\tSecret access key\r $I \t $S\r",
		`{"AccessKey": {"UserName": "etl", "AccessKeyId": "$I", "Status": "Active", "SecretAccessKey": "$S", "CreateDate": "2026-01-31T12:00:00+00:00"}}`,
		`{"url": "http://127.0.0.1", "accessKey": "$I", "secretKey": "$S", "api": "s3v4", "path": "auto"}`,
		`{"Version": 1, "AccessKeyId": "$I", "SecretAccessKey": "$S"}`,
	} {
		decoded, err := usertext.Decode([]byte(file(text)))
		if err != nil {
			t.Fatal(err)
		}
		if c, err := parseCredentials(decoded); err != nil || c.AccessKeyID != id || c.SecretAccessKey != secret {
			t.Errorf("%q: %+v, %v", text, c, err)
		}
	}
	for text, want := range map[string]string{
		"Access key ID,Secret access key\n$I,$S\n$I,$S\n":                                      "2 keys",
		"Access key ID,Secret access key\n":                                                    "0 keys",
		"Access key ID,Secret access key\n$S\n":                                                "lacks",
		"Access key ID,Secret access key\n$I,#NAME?\n":                                         "spreadsheet",
		"Access key ID,Secret access key\n$I,=$S\n":                                            "spreadsheet",
		"User name,Password,Console sign-in URL\netl,$S,https://example.com\n":                 "Access key ID",
		`{"Credentials": {"AccessKeyId": "$I", "SecretAccessKey": "$S", "SessionToken": "t"}}`: "expires",
		`{"accessKey": "$I", "secretKey": "$S", "sessionToken": "t"}`:                          "expires",
		"{\n\"accessKey\": \"$I\",\n\"secretKey\": \"$S\",\n}":                                 "line 4: it must be one object, without comments or a comma",
		"{\n// $S\n}":                         "line 2",
		`{"accessKey": 7, "secretKey": "$S"}`: "access_key_id",
	} {
		if _, err := parseCredentials([]byte(file(text))); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// A credentials file can have the format of a cloud provider, or the format that the help describes.
func TestParseCredentials(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		`{"access_key_id": "k", "secret_access_key": "s"}`:          `{"access_key_id":"k","secret_access_key":"s"}`,
		`{"sas_token": "sv=1&sig=2"}`:                               `{"sas_token":"sv=1\u0026sig=2"}`,
		`{"type": "service_account", "client_email": "a@b"}`:        `{"service_account_key":{"type":"service_account","client_email":"a@b"}}`,
		`{"type":"external_account","credential_source":{"a":"b"}}`: `{"service_account_key":{"type":"external_account","credential_source":{"a":"b"}}}`,
	} {
		c, err := parseCredentials([]byte(given))
		if err != nil {
			t.Errorf("%s: %v", given, err)
			continue
		}
		if got, err := json.Marshal(c); err != nil || string(got) != want {
			t.Errorf("%s: %s, %v", given, got, err)
		}
	}
	for _, given := range []string{``, `[]`, `"s"`, `{"access_key_id": 1}`, `{"password": "s"}`, `{`} {
		if c, err := parseCredentials([]byte(given)); err == nil {
			t.Errorf("%s: %+v", given, c)
		}
	}
}
