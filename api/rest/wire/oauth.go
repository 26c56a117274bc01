package wire

// OAuthError is the error body of the token endpoint, as in OAuth 2.
type OAuthError struct {
	Error       string `json:"error"`
	Description string `json:"error_description"`
}

// OAuthToken is the response of the token endpoint, as in OAuth 2.
type OAuthToken struct {
	AccessToken string `json:"access_token"`
	TokenType   string `json:"token_type"`
	// ExpiresIn is in seconds.
	ExpiresIn int64 `json:"expires_in"`
	// IssuedTokenType is only set for an exchange.
	IssuedTokenType string `json:"issued_token_type,omitempty"`
}
