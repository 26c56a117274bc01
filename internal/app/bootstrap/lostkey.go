package bootstrap

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"strings"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

const newKeyHint = "remove it, or to replace a lost admin key, restart this node with a new value from: echo fb_$(openssl rand -hex 32)"

// recoverAccess creates an admin key from --bootstrap-key if that setting has a new value. It records the id of each value in
// SeenKeysFile, so that a later upgrade or restore can't activate a value that the node has already seen.
func (s *Setup) recoverAccess(ctx context.Context) error {
	raw, err := os.ReadFile(s.SeenKeysFile)
	firstStart := errors.Is(err, fs.ErrNotExist)
	if err != nil && !firstStart {
		return err
	}
	given := s.Config.BootstrapKey
	line := authn.KeyID(given) + "\n" // no key is a value too
	seen := strings.Contains(string(raw), line)
	if given != "" {
		if err := s.admitKey(ctx, given, !firstStart && !seen); err != nil {
			return err
		}
	}
	if seen {
		return nil
	}
	return disk.Write(s.SeenKeysFile, string(raw)+line)
}

// admitKey makes the given key an admin key. If admitKey refuses the key, it logs the reason.
func (s *Setup) admitKey(ctx context.Context, key string, changed bool) error {
	var rec *state.APIKey
	var known bool
	err := s.read(ctx, func(v *state.View) (err error) {
		rec, _, known, err = v.APIKey(authn.HashKey(key))
		return err
	})
	var reason string
	switch {
	case err != nil:
		return err
	case known && rec.EndedMs() != 0:
		reason = "it was revoked or rotated"
	case known:
		return nil
	case authn.LooksMinted(key):
		// An unknown key in the format that floeberg generates may be a revoked or expired key, because the records of such keys
		// are deleted after a while. Only bootstrap keys can have another format, and their records are never deleted.
		reason = "floeberg has generated it, so it may be a revoked key"
	case !changed:
		reason = "the cluster has keys already, and this node has not seen the value change to a new one"
	default:
		return s.addAdminKey(ctx, key)
	}
	s.Logger.WarnContext(ctx, "--bootstrap-key is not used", "reason", reason, "key", authn.KeyID(key), "fix", newKeyHint)
	return nil
}

// addAdminKey creates an admin key, and writes audit records for it. The records have no action, because no policy authorizes
// this change.
func (s *Setup) addAdminKey(ctx context.Context, key string) error {
	// Check this first. Otherwise each retry would write audit records.
	if err := s.read(ctx, ledger.RequireWritable); err != nil {
		return err
	}
	writes, err := identity.BootstrapKey(key, s.Ledger.NowMs())
	if err != nil {
		return err
	}
	r := audit.Record{
		Event: audit.Decision, Decision: audit.Allow, RequestID: rand.Text(), Principal: keyPrincipal,
		Operation: "CreateKey", Object: &audit.Resource{Kind: audit.KindKey, ID: authn.KeyID(key)},
	}
	if err := s.Audit.AddBefore(ctx, r); err != nil {
		return fmt.Errorf("making --bootstrap-key an admin key: %w", err)
	}
	absent := command.KeyAbsent(state.APIKeyKey(authn.HashKey(key)))
	revision, err := s.Ledger.Apply(ctx, &command.Transaction{Preconditions: []*command.Precondition{absent}, Writes: writes})
	r.Event, r.Decision = audit.Outcome, ""
	switch {
	case err != nil: // the key may exist
		r.Status = http.StatusInternalServerError
	case revision == 0: // another node was first
		r.Status = http.StatusConflict
	default:
		r.Status = http.StatusOK
		s.Logger.WarnContext(ctx, "made the new --bootstrap-key an admin key; revoke the lost ones with floeberg key revoke", "key", r.Object.ID)
	}
	s.Audit.Add(r)
	return err
}
