// Package route has the helpers that the management API's handler packages share: resources, audit targets, query parameters and replies.
package route

import (
	"time"
)

// VerifyTimeout is long enough to read an entire disk, but shorter than the timeout for writing a response.
const VerifyTimeout = 4 * time.Minute
