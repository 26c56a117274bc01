package s3

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// maxPolicyCharacters is the most that AWS, MinIO and others accept for the policy of a session.
const maxPolicyCharacters = 2048

// literal escapes the characters that a policy would read as wildcards or variables. A dollar sign needs escaping only before a brace.
var literal = strings.NewReplacer("${", "${$}{", "*", "${*}", "?", "${?}")

// hasWildcard reports whether a location has characters that must be escaped.
func hasWildcard(location string) bool { return literal.Replace(location) != location }

type policyStatement struct {
	Effect    string
	Action    []string
	Resource  []string
	Condition any `json:",omitempty"`
}

// seaweedActions returns the additional policy actions that SeaweedFS 4.18 requires for access to the files of a grant. In other
// stores, these actions give no extra access.
func seaweedActions(g storage.Grant) []string {
	actions := []string{"s3:ListBucket"} // SeaweedFS treats a listing's prefix as the resource.
	if g.Write {
		// For multipart uploads, SeaweedFS requires s3:CreateMultipartUpload, s3:UploadPart and s3:CompleteMultipartUpload. AWS has
		// no such actions, and MinIO refuses their names. So use wildcard patterns: MinIO accepts a pattern if it also matches an
		// action that AWS defines.
		actions = append(actions, "s3:*MultipartUpload", "s3:*UploadPart*")
	}
	return actions
}

// sessionPolicy returns the policy that limits vended credentials to a grant. It also allows moreActions below g.Locations. If
// ofAWS is set, the policy includes the KMS permissions that encrypted buckets need.
func sessionPolicy(partition string, ofAWS bool, g storage.Grant, moreActions []string) (string, error) {
	objects := policyStatement{Effect: "Allow", Action: []string{"s3:GetObject"}}
	if g.Write {
		objects.Action = append(objects.Action, "s3:PutObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts")
		if g.Delete {
			objects.Action = append(objects.Action, "s3:DeleteObject")
		}
	}
	objects.Action = append(objects.Action, moreActions...)
	var buckets []string
	prefixes := make(map[string][]string)
	getOnly := policyStatement{Effect: "Allow", Action: []string{"s3:GetObject"}}
	for i, location := range slices.Concat(g.Locations, g.GetOnly) {
		bucket, key := storepath.SplitBucket(location)
		if storepath.Scheme(location) != storepath.SchemeS3 || key == "" {
			return "", fmt.Errorf("%w: %q: credentials can only be limited to a prefix in a bucket", storepath.ErrInvalid, location)
		}
		below := literal.Replace(key) + "/*"
		resource := "arn:" + partition + ":s3:::" + bucket + "/" + below
		if i >= len(g.Locations) {
			getOnly.Resource = append(getOnly.Resource, resource)
			continue
		}
		objects.Resource = append(objects.Resource, resource)
		if !slices.Contains(buckets, bucket) {
			buckets = append(buckets, bucket)
		}
		prefixes[bucket] = append(prefixes[bucket], below)
	}
	if len(buckets) == 0 {
		return "", errors.New("credentials for no location")
	}
	statements := []policyStatement{objects}
	if len(getOnly.Resource) > 0 {
		statements = append(statements, getOnly)
	}
	for _, bucket := range buckets {
		statements = append(statements, policyStatement{
			Effect: "Allow", Action: []string{"s3:ListBucket"}, Resource: []string{"arn:" + partition + ":s3:::" + bucket},
			Condition: map[string]any{"StringLike": map[string]any{"s3:prefix": prefixes[bucket]}},
		})
	}
	if ofAWS { // S3 uses the key of an encrypted bucket in the client's name
		statements = append(statements, policyStatement{
			Effect: "Allow", Action: []string{"kms:Decrypt", "kms:GenerateDataKey"}, Resource: []string{"*"},
			Condition: map[string]any{"StringLike": map[string]any{"kms:ViaService": "s3.*"}},
		})
	}
	text, err := json.Marshal(map[string]any{"Version": "2012-10-17", "Statement": statements})
	if err != nil {
		return "", err
	}
	if ofAWS {
		text = escapeBeyondLatin1(text)
	}
	if n := utf8.RuneCount(text); n > maxPolicyCharacters {
		return "", &storage.Failure{Kind: storage.ErrDenied, Cause: storage.TooManyLocations(g, "the policy that limits credentials to the table has %d characters, and stores accept %d: "+
			"shorten the locations of the table, or let clients sign their requests (remote-signing)", n, maxPolicyCharacters)}
	}
	return string(text), nil
}

// escapeBeyondLatin1 escapes the characters above U+00FF in a JSON text, because AWS refuses them in a policy. Replacing these
// characters with wildcards would be unsafe: the policy could then match the directories of other tables.
func escapeBeyondLatin1(text []byte) []byte {
	var out []byte
	for _, r := range string(text) {
		if r <= unicode.MaxLatin1 {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return out
}
