package oidc

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// CheckIssuer returns an error unless the keys of an issuer can be fetched.
func CheckIssuer(ctx context.Context, client *Client, issuer string) error {
	t, err := New(Options{Issuers: []string{issuer}, Audiences: []string{"none"}, Client: client, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer t.Close()
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	_, err = t.issuers[issuer].keys.fetch(ctx)
	return err
}

// ErrClientRejected is returned if an issuer does not accept the console as its client.
var ErrClientRejected = errors.New("the identity provider rejects the client ID or the secret")

// CheckClient tests the client's id and secret by trying to redeem a made-up authorization code. The attempt always fails, but the issuer's
// error shows whether the issuer rejected the client or only the code (RFC 6749, 5.2). An issuer that checks the code first reveals nothing
// about the client. If CheckClient returns an error other than ErrClientRejected, the check could not be made.
func (s *SignIn) CheckClient(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(oidc.ClientContext(ctx, s.Client.Client), fetchTimeout)
	defer cancel()
	_, config, err := s.discover(ctx, "https://floeberg.invalid/")
	if err != nil {
		return err
	}
	// Try both ways of sending the client's credentials: in a header, and in the parameters. The oauth2 library would try both too, but would
	// return only the second error.
	styles := []oauth2.AuthStyle{oauth2.AuthStyleInHeader, oauth2.AuthStyleInParams}
	if s.ClientSecret == "" {
		styles = styles[1:]
	}
	var rejected error
	for _, style := range styles {
		config.Endpoint.AuthStyle = style
		_, err := config.Exchange(ctx, rand.Text(), oauth2.VerifierOption(oauth2.GenerateVerifier()))
		refusal, isRefusal := errors.AsType[*oauth2.RetrieveError](err)
		if !isRefusal {
			return err
		}
		switch code, status := refusal.ErrorCode, refusal.Response.StatusCode; {
		case code == "invalid_grant":
			return nil
		case code == "invalid_client", code == "unauthorized_client", status == http.StatusUnauthorized: // Keycloak sends the second
			rejected = fmt.Errorf("%w (%d %.40s)", ErrClientRejected, status, code)
		case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests:
			return fmt.Errorf("the token endpoint responded with %d", status)
		}
	}
	return rejected
}
