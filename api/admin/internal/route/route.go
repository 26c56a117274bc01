// Package route has the parts of routes that several subjects share: resources, audit targets, query parameters and replies.
package route

import (
	"time"
)

// VerifyTimeout allows for reading whole disks. It is below the time limit for writing a response.
const VerifyTimeout = 4 * time.Minute
