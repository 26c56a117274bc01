package join

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/pem"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/bundle"
	"github.com/floeberg/floeberg/internal/ledger"
)

// maxTokens keeps the scan of all tokens cheap.
const maxTokens = 100

// Server is the cluster's side of a join. It implements operate.JoinTokens and operate.Admitter.
type Server struct {
	Config *config.Config
	Ledger *ledger.Ledger
	Peers  func() []cluster.Peer
}

// Create stores the hash of a new token, and returns the token.
func (s *Server) Create(ctx context.Context, ch ledger.Change, ttl time.Duration) (*management.NewJoinToken, error) {
	b, err := s.collect() // an admin should learn now if a join would fail
	if err != nil {
		return nil, err
	}
	ca, err := s.CA()
	if err != nil {
		return nil, err
	}
	t := Token{Addresses: s.addresses(), CA: sha256.Sum256(ca)}
	_, _ = rand.Read(t.Secret[:]) // it never fails
	rec := &state.JoinToken{Creator: ch.Principal}
	rec.Id, rec.Hash = hashSecret(t.Secret[:])
	key := state.JoinTokenKey(rec.Id)
	_, err = s.Ledger.Transact(ctx, ch.On(key), func(_ context.Context, p *ledger.Plan) error {
		if err := ledger.RefuseInDrill(p.View); err != nil {
			return err
		}
		others, err := s.valid(p.View)
		if err != nil {
			return err
		}
		if len(others) >= maxTokens {
			return ledger.Refuse(ledger.KindKeyRefused, "Refused: the limit is %d join tokens; remove one with floeberg cluster token revoke", maxTokens)
		}
		rec.CreatedMs = s.Ledger.NowIn(p.View)
		rec.ExpiresMs = rec.CreatedMs + uint64(ttl.Milliseconds())
		p.Require(command.KeyAbsent(key))
		p.IdempotencyRecord = &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_Failure{Failure: &state.Failure{
			Kind:    string(ledger.KindAlreadyExists),
			Message: "An earlier request with this Idempotency-Key created the join token " + rec.Id + ", and only its response had the secret: create another one",
		}}}
		return p.PutExpiring(key, rec, rec.ExpiresMs)
	})
	if err != nil {
		return nil, err
	}
	return &management.NewJoinToken{JoinToken: describe(rec), Token: t.Text(), Warnings: append([]string{}, b.Warnings...)}, nil
}

// List returns the valid tokens, the oldest first.
func (s *Server) List(ctx context.Context, read ledger.Read) ([]management.JoinToken, error) {
	v, err := s.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	tokens, err := s.valid(v)
	out := []management.JoinToken{}
	for _, rec := range tokens {
		out = append(out, describe(rec))
	}
	slices.SortFunc(out, func(a, b management.JoinToken) int { return a.CreatedAt.Compare(b.CreatedAt) })
	return out, err
}

// Revoke deletes a token.
func (s *Server) Revoke(ctx context.Context, ch ledger.Change, id string) (uint64, error) {
	key := state.JoinTokenKey(id)
	res, err := s.Ledger.Transact(ctx, ch.On(key), func(_ context.Context, p *ledger.Plan) error {
		revision, err := p.RequireUnchanged(key)
		if err == nil && revision == 0 {
			return ledger.Refuse(ledger.KindNoSuchKey, "The join token is unknown, expired or already revoked: floeberg cluster token list shows the valid ones")
		}
		p.Write(command.DeleteKey(key))
		return err
	})
	return res.Index, err
}

// valid returns the usable tokens by id. A restore or recovery invalidates all tokens, because it may have lost a
// revocation.
func (s *Server) valid(v *state.View) (map[string]*state.JoinToken, error) {
	out := make(map[string]*state.JoinToken)
	nowMs := s.Ledger.NowIn(v)
	for e, err := range state.All[state.JoinToken](v, state.SpaceRange(state.SpaceJoinToken)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		// Also compare with the nodes' clocks: after the whole cluster was down, the replicated time lags behind them.
		if e.Revision > v.History.Continued && e.Record.ExpiresMs > max(nowMs, s.Ledger.ClocksMs(nowMs)) {
			out[e.Record.Id] = e.Record
		}
	}
	return out, nil
}

func describe(rec *state.JoinToken) management.JoinToken {
	return management.JoinToken{ID: rec.Id, CreatedBy: rec.Creator, CreatedAt: state.Time(rec.CreatedMs), ExpiresAt: state.Time(rec.ExpiresMs)}
}

// CA returns the certificates of the cluster's CA as concatenated DER.
func (s *Server) CA() (der []byte, err error) {
	text, err := tlsfiles.ReadPEM(s.Config.ClusterTLS.CA)
	if err != nil {
		return nil, s.unable("set cluster-ca to a readable file")
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" { // the file may also have the key
			der = append(der, block.Bytes...)
		}
	}
	return der, nil
}

// Admit returns the encoded bundle. If the join token is valid, Admit also returns the token, even together with an error.
func (s *Server) Admit(ctx context.Context, q management.AdmissionRequest) (*management.JoinToken, []byte, error) {
	v, err := s.Ledger.View(ctx, ledger.Read{Consistency: cluster.Linearizable})
	if err != nil {
		return nil, nil, err
	}
	defer v.Close()
	tokens, err := s.valid(v)
	if err := cmp.Or(err, ledger.RefuseInDrill(v)); err != nil {
		return nil, nil, err
	}
	id, hash := hashSecret(q.Secret)
	if subtle.ConstantTimeCompare(tokens[id].GetHash(), hash) != 1 {
		return nil, nil, serve.ErrJoinToken
	}
	encoded, err := s.bundleFor(v, q)
	return new(describe(tokens[id])), encoded, err
}

func (s *Server) bundleFor(v *state.View, q management.AdmissionRequest) ([]byte, error) {
	if q.CommandVersion < v.CommandVersion {
		return nil, refuse("the new machine's floeberg is too old for this cluster; install the version that floeberg cluster members shows")
	}
	own, _, err := v.Cluster()
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	b, err := s.collect()
	if err != nil {
		return nil, err
	}
	if err := s.checkUnique(b.Members, q.NodeID, q.IP); err != nil {
		return nil, err
	}
	b.ClusterID = own.GetId()
	return b.Encode()
}

// checkUnique returns an error if a member already has the given id or address. If one member has both, the request is a repeated
// join and is accepted.
func (s *Server) checkUnique(members []bundle.Member, id, ip string) error {
	if slices.ContainsFunc(members, func(m bundle.Member) bool { return m.ID == id && sameIP(m.IP, ip) }) {
		return nil
	}
	const replace = "; to replace that machine, first run floeberg cluster remove "
	for _, m := range members {
		switch {
		case m.ID == id:
			return refuse("the member at " + m.IP + " already has the node id " + id + ": choose another with --node-id" + replace + id)
		case sameIP(m.IP, ip):
			return refuse("the member " + m.ID + " already has the address " + ip + ": choose another with --address" + replace + m.ID)
		}
	}
	if sameIP(s.Config.Proxy.VirtualIP, ip) {
		return refuse(ip + " is the cluster's virtual IP: set --address to the machine's own")
	}
	return nil
}

func sameIP(a, b string) bool {
	x, _ := netip.ParseAddr(a)
	y, _ := netip.ParseAddr(b)
	return x.IsValid() && x.Unmap() == y.Unmap()
}

func refuse(reason string) error {
	return ledger.Refuse(ledger.KindMembershipRefused, "Refused: %s", reason)
}

// unable returns a refusal that is specific to this node; another node may succeed.
func (s *Server) unable(fix string) error {
	return ledger.Refuse(ledger.KindUnsupported, "Node %s can't admit machines by token: %s", s.Config.NodeID, fix)
}

// collect returns this node's bundle, without the cluster's id.
func (s *Server) collect() (*bundle.Bundle, error) {
	switch c := s.Config; {
	case c.ClusterCAKey == "":
		return nil, s.unable("copy the CA's key to " + bundle.Dir + "/ca.key, set cluster-ca-key to it and restart the node, or configure the new node manually")
	case !c.Auth:
		return nil, s.unable("anybody could get the cluster's secrets; set auth to on")
	case !c.TLS.IsSet():
		return nil, s.unable("secrets are sent only over TLS; set tls-cert and tls-key to the node's certificate")
	case c.TLS.CA != "" && !c.ClientOptional:
		return nil, s.unable("a new machine has no client certificate; set tls-client-optional, or configure the new node manually")
	}
	b, err := bundle.Of(s.Config)
	if err == nil {
		b.WarnAboutVariables(os.Environ())
		for _, p := range s.members() {
			ip, _, _ := net.SplitHostPort(p.Cluster)
			b.Members = append(b.Members, bundle.Member{ID: p.ID, IP: ip, Gossip: p.Gossip})
		}
		_, err = b.Encode()
	}
	if err != nil {
		return nil, s.unable(err.Error())
	}
	return b, nil
}

// members returns the cluster's members. Members that are down come last. Gossip does not know their ports, so the result gives them this
// node's ports.
func (s *Server) members() []cluster.Peer {
	var up, down []cluster.Peer
	for _, p := range s.Peers() {
		switch {
		case p.Member && p.Seen:
			up = append(up, p)
		case p.Member:
			ip, _, _ := net.SplitHostPort(p.Cluster)
			p.HTTP, p.Gossip = withPort(ip, s.Config.HTTP), withPort(ip, s.Config.Gossip)
			down = append(down, p)
		}
	}
	return append(up, down...)
}

// addresses returns the node addresses to embed in a token. It includes the virtual IP, which also reaches members that
// join after the token was created.
func (s *Server) addresses() (out []string) {
	for _, p := range s.members() {
		out = append(out, p.HTTP)
	}
	if ip := s.Config.Proxy.VirtualIP; ip != "" {
		out = append(out, withPort(ip, s.Config.HTTP))
	}
	return out
}

func withPort(ip string, like config.Endpoint) string {
	_, port, _ := net.SplitHostPort(like.Listen)
	return net.JoinHostPort(ip, port)
}
