package trino

import (
	"crypto/tls"
	"sync"
	"time"
)

// certificateMemory is how long a certificate counts as in use after its last request. A newer certificate does not end this period. The newer
// certificate might belong to a second Trino, while the first Trino still uses the older one.
const certificateMemory = 24 * time.Hour

// CertificateWatch tracks the earliest expiry of the client certificates in use. It learns the expiry from connections, because
// the nodes have no copy of the certificate files.
type CertificateWatch struct {
	mu            sync.Mutex
	expires, seen time.Time
}

// Observe records the expiry of a connection's verified client certificate and of the certificate's CAs. Without TLS, conn is nil.
func (w *CertificateWatch) Observe(conn *tls.ConnectionState) {
	if w == nil || conn == nil || len(conn.VerifiedChains) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, cert := range conn.VerifiedChains[0] {
		if !w.inUse() || !cert.NotAfter.After(w.expires) {
			w.expires, w.seen = cert.NotAfter, time.Now()
		}
	}
}

// Expiry returns the earliest expiry; ok is false if no certificate is in use.
func (w *CertificateWatch) Expiry() (at time.Time, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.expires, w.inUse()
}

func (w *CertificateWatch) inUse() bool { return time.Since(w.seen) < certificateMemory }
