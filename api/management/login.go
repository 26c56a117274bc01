package management

import (
	"time"
)

// The paths with which a terminal starts and polls a login. They need no credentials.
const (
	PathLoginCodes = pathRoot + "/login/codes"
	PathLoginPoll  = pathRoot + "/login/poll"
)

// StartedLogin is a login that a person must confirm in the console.
type StartedLogin struct {
	// DeviceCode is the secret with which the terminal polls.
	DeviceCode string `json:"device_code"`
	// UserCode is the code that the person confirms.
	UserCode string `json:"user_code"`
	// VerificationPath is the console's page, to be appended to the cluster's address.
	VerificationPath string `json:"verification_path"`
	// ExpiresIn is the lifetime of the codes, and Interval the pause between polls, in seconds.
	ExpiresIn int `json:"expires_in"`
	Interval  int `json:"interval"`
}

// PendingLogin is a login that waits for its confirmation.
type PendingLogin struct {
	UserCode        string    `json:"user_code"`
	Source          string    `json:"source" doc:"The IP address that started the login."`
	SameSource      bool      `json:"same_source" doc:"True if the caller has that address."`
	CreatedAt       time.Time `json:"created_at"`
	LifetimeSeconds int64     `json:"lifetime_seconds" doc:"The lifetime of the token."`
}

// LoginToken is the only response with a login token's secret.
type LoginToken struct {
	Token     string    `json:"token"`
	User      string    `json:"user" doc:"The person's name."`
	ExpiresAt time.Time `json:"expires_at"`
}
