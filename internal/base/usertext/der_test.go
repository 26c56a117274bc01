package usertext_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

func TestBinaryCertificatesGetAdvice(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]string{
		"\x30\x82\x03\x0d\x30\x82":     "openssl x509 -inform der",
		"\x30\x82\x09\xbf\x02\x01\x03": "openssl pkcs12",
		"\x30\x80\x02\x01\x03":         "openssl pkcs12",
		"\x30\x82\x04\xbd\x02\x01\x00": "openssl pkey",
		"\x30\x77\x02\x01\x01":         "openssl pkey",
		"\x30\x82\x03\x3c\x06\x09":     "openssl pkcs7",
		"000000":                       "<nil>",
		"0é0":                          "<nil>",
	} {
		_, err := usertext.Decode([]byte(header + strings.Repeat("0", 64)))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", header, err, want)
		}
	}
}
