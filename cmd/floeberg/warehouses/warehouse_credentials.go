package warehouses

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

var errTemporaryKey = errors.New("this key has a session token, so it expires soon: use an access key of an IAM user")

// parseCredentials parses the contents of a credentials file. Its errors don't quote the contents, which are secret.
func parseCredentials(raw []byte) (*management.WarehouseCredentials, error) {
	parse := credentialsOfCSV
	if bytes.HasPrefix(bytes.TrimSpace(raw), []byte("{")) {
		parse = credentialsOfJSON
	}
	given, err := parse(raw)
	if err != nil {
		return nil, cli.Usagef("--credentials: %w", err)
	}
	return given, nil
}

// awsKey is an access key as AWS's command line prints it.
type awsKey struct{ AccessKeyID, SecretAccessKey, SessionToken string }

func credentialsOfJSON(raw []byte) (*management.WarehouseCredentials, error) {
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(raw, new(any))); ok {
		if err := usertext.Lookalike(string(raw)); err != nil {
			return nil, fmt.Errorf("the JSON %w", err)
		}
		// Omit the parser's message, because it may quote a secret.
		line := 1 + bytes.Count(raw[:syntax.Offset], []byte("\n"))
		return nil, fmt.Errorf("the JSON has a syntax error in line %d: it must be one object, without comments or a comma before }", line)
	}
	var file struct {
		Type                   string // of Google's key files
		AccessKey, Credentials awsKey
		awsKey
	}
	var minio struct{ AccessKey, SecretKey, SessionToken string }
	// AccessKey is an object for AWS and a string for MinIO. A field of the wrong type stays empty.
	_ = json.Unmarshal(raw, &file)
	_ = json.Unmarshal(raw, &minio)
	if file.Type != "" {
		return &management.WarehouseCredentials{ServiceAccountKey: raw}, nil
	}
	for _, key := range []awsKey{file.AccessKey, file.Credentials, file.awsKey, {minio.AccessKey, minio.SecretKey, minio.SessionToken}} {
		switch {
		case key.SessionToken != "":
			return nil, errTemporaryKey
		case key.AccessKeyID != "" && key.SecretAccessKey != "":
			return &management.WarehouseCredentials{AccessKeyID: key.AccessKeyID, SecretAccessKey: key.SecretAccessKey}, nil
		}
	}
	var given management.WarehouseCredentials
	into := json.NewDecoder(bytes.NewReader(raw))
	into.DisallowUnknownFields()
	if err := into.Decode(&given); err != nil {
		return nil, errors.New("expected access_key_id and secret_access_key, account_key or sas_token, as strings, and nothing else (see --help)")
	}
	return &given, nil
}

// credentialsOfCSV parses a key file of AWS's console. Spreadsheets save it with semicolons or tabs too.
func credentialsOfCSV(raw []byte) (*management.WarehouseCredentials, error) {
	for _, separator := range ",;\t" {
		rows := csvRows(raw, separator)
		for i, header := range rows {
			id, secret := csvColumn(header, "accesskeyid"), csvColumn(header, "secretaccesskey")
			if id < 0 || secret < 0 {
				continue
			}
			switch keys := rows[i+1:]; {
			case len(keys) != 1:
				return nil, fmt.Errorf("the CSV file has %d keys: expected one line below its header", len(keys))
			case len(keys[0]) <= max(id, secret) || keys[0][id] == "" || keys[0][secret] == "":
				return nil, errors.New("the CSV file lacks the access key ID or the secret access key")
			case strings.ContainsAny(keys[0][secret][:1], "=#'"): // a secret that begins with + looks like a formula
				return nil, errors.New("a spreadsheet has changed the secret access key: use the CSV file as it was downloaded")
			default:
				return &management.WarehouseCredentials{AccessKeyID: keys[0][id], SecretAccessKey: keys[0][secret]}, nil
			}
		}
	}
	return nil, errors.New(`expected one JSON object with access_key_id and secret_access_key, or AWS's CSV file with "Access key ID" and "Secret access key" (see --help)`)
}

// csvRows returns the rows that are not empty, without spaces around their cells.
func csvRows(raw []byte, separator rune) [][]string {
	file := csv.NewReader(bytes.NewReader(raw))
	file.Comma, file.FieldsPerRecord, file.LazyQuotes = separator, -1, true
	rows, _ := file.ReadAll() // with lazy quotes, each text can be read
	for _, row := range rows {
		for i, cell := range row {
			row[i] = strings.Trim(strings.TrimSpace(cell), `"`)
		}
	}
	return slices.DeleteFunc(rows, func(row []string) bool { return strings.Join(row, "") == "" })
}

// csvColumn returns the index of the named column in the header, or -1. The comparison ignores case, and any spaces in the header. The
// parameter name must contain no spaces.
func csvColumn(header []string, name string) int {
	return slices.IndexFunc(header, func(cell string) bool { return strings.EqualFold(strings.Join(strings.Fields(cell), ""), name) })
}
