package storepath

import (
	"fmt"
	"strings"
)

// Azure's limits besides the length of a key.
const (
	maxAzureSegments = 254
	maxHostBytes     = 253
)

// SplitBucket returns the bucket and the key of a canonical location of an object store. The key is "" if the
// location is a bucket. On Azure the bucket is container@host.
func SplitBucket(location string) (bucket, key string) {
	_, rest, _ := strings.Cut(location, "://")
	bucket, key, _ = strings.Cut(rest, "/")
	return bucket, key
}

// canonicalBucket returns the canonical form of a scheme://bucket/key location. valid checks the bucket name.
func canonicalBucket(location, scheme, rest string, valid func(string) bool) (string, error) {
	after, ok := strings.CutPrefix(rest, "//")
	if !ok {
		return "", Invalid(location, fmt.Sprintf("it starts with %s:// and a bucket", scheme))
	}
	bucket, key, _ := strings.Cut(after, "/")
	if !valid(bucket) {
		return "", Invalid(location, "its bucket name is not valid")
	}
	key, err := checkKey(location, key)
	if err != nil {
		return "", err
	}
	if key == "" {
		return joinReusing(location, scheme+"://", bucket), nil
	}
	return joinReusing(location, scheme+"://", after[:len(bucket)+1+len(key)]), nil
}

// canonicalAzure returns the canonical form of an Azure location: abfss://container@account.dfs.core.windows.net/key,
// which all engines use. The older schemes wasb and wasbs, with the account's blob host, are refused, so that each
// location has only one spelling.
func canonicalAzure(location, rest string) (string, error) {
	const form = "write abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/PATH"
	after, ok := strings.CutPrefix(rest, "//")
	if !ok {
		return "", Invalid(location, form)
	}
	urlAuthority, key, _ := strings.Cut(after, "/")
	container, host, ok := strings.Cut(urlAuthority, "@")
	if !ok {
		return "", Invalid(location, "it names no account; "+form)
	}
	if !isBucket(container) {
		return "", Invalid(location, "its container name is not valid")
	}
	lower := strings.ToLower(host)
	if !isDataLakeHost(lower) {
		return "", Invalid(location, "its host is not that of an account's data lake; "+form)
	}
	key, err := checkKey(location, key)
	if err != nil {
		return "", err
	}
	if strings.Count(key, "/") >= maxAzureSegments {
		return "", Invalid(location, fmt.Sprintf("its path has more than %d segments", maxAzureSegments))
	}
	// Azure drops a trailing dot from each segment, so two different names would address the same object.
	if strings.HasSuffix(key, ".") || strings.Contains(key, "./") {
		return "", Invalid(location, `one of its segments ends in a ".", which Azure drops`)
	}
	if lower != host {
		urlAuthority = container + "@" + lower
		after = urlAuthority + after[len(urlAuthority):]
	}
	if key == "" {
		return joinReusing(location, SchemeAzure+"://", urlAuthority), nil
	}
	return joinReusing(location, SchemeAzure+"://", after[:len(urlAuthority)+1+len(key)]), nil
}

// checkKey checks a key and returns it without its trailing slash.
func checkKey(location, key string) (string, error) {
	if key == "/" {
		return "", Invalid(location, emptySegment)
	}
	key = strings.TrimSuffix(key, "/")
	if len(key) > maxKeyBytes {
		return "", Invalid(location, fmt.Sprintf("its key is longer than %d bytes", maxKeyBytes))
	}
	return key, checkSegments(location, key, maxKeyBytes)
}

// isBucket reports whether s is a bucket name of S3 or of a compatible store. It accepts the names that AWS allows today, and also
// the capitals and underscores of older buckets. It refuses anything that could be read as credentials, a port or a path.
func isBucket(s string) bool {
	if len(s) < 3 || len(s) > 63 || strings.Contains(s, "..") {
		return false
	}
	for i := range len(s) {
		c := s[i]
		alnum := 'a' <= c|0x20 && c|0x20 <= 'z' || '0' <= c && c <= '9'
		inner := 0 < i && i < len(s)-1 && (c == '-' || c == '.' || c == '_')
		if !alnum && !inner {
			return false
		}
	}
	return true
}

// isGCSBucket reports whether s is a valid bucket name in Google Cloud Storage. Such names are lower case and have up to 63 bytes.
// A name with dots may be longer, with up to 63 bytes in each part.
func isGCSBucket(s string) bool {
	if len(s) < 3 || len(s) > 222 || !isLowerAlnum(s[0]) || !isLowerAlnum(s[len(s)-1]) {
		return false
	}
	for part := range strings.SplitSeq(s, ".") {
		if part == "" || len(part) > 63 {
			return false
		}
		for i := range len(part) {
			if c := part[i]; !isLowerAlnum(c) && c != '-' && c != '_' {
				return false
			}
		}
	}
	return true
}

func isLowerAlnum(c byte) bool { return 'a' <= c && c <= 'z' || '0' <= c && c <= '9' }

// isDataLakeHost reports whether host is account.dfs.core.windows.net or its counterpart in another Azure cloud. The host must
// consist of lower-case DNS labels, and a label other than the first must be "dfs".
func isDataLakeHost(host string) bool {
	labels := strings.Split(host, ".")
	lake := false
	for i, label := range labels {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
		for j := range len(label) {
			if c := label[j]; !isLowerAlnum(c) && c != '-' {
				return false
			}
		}
		lake = lake || i > 0 && i < len(labels)-1 && label == "dfs"
	}
	return lake && len(host) <= maxHostBytes
}
