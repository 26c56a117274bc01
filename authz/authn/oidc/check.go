package oidc

import (
	"context"
	"log/slog"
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
