package trino_test

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/api/trino"
)

func TestEarliestCertificateOfTheLastDayIsWatched(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var watch trino.CertificateWatch
		soon, late := &x509.Certificate{NotAfter: time.Now().AddDate(0, 0, 20)}, &x509.Certificate{NotAfter: time.Now().AddDate(9, 0, 0)}
		for _, step := range []struct {
			name           string
			leaf, ca, want *x509.Certificate
		}{
			{"the first request", soon, late, soon},
			{"a second Trino", late, late, soon},
			{"a day after the renewal", late, late, late},
			{"a CA that expires first", late, soon, soon},
		} {
			watch.Observe(&tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{step.leaf, step.ca}}})
			if at, ok := watch.Expiry(); !ok || !at.Equal(step.want.NotAfter) {
				t.Errorf("%s: %v, %v", step.name, at, ok)
			}
			time.Sleep(13 * time.Hour)
		}
		time.Sleep(13 * time.Hour)
		if at, ok := watch.Expiry(); ok {
			t.Errorf("a node that Trino no longer calls reports %v", at)
		}
	})
}
