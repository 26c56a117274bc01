package serve

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/base/trace"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Options configure the handler.
type Options struct {
	// Authenticator and Authorizer are required.
	Authenticator authn.Authenticator
	Authorizer    Authorizer
	// Ledger lets bounded and stale reads wait for the changes that this node has acknowledged, and report the age of their
	// state. If Ledger is nil, these reads neither wait nor report an age.
	Ledger Ledger
	// FindPerson looks up the identity provider's user that a request names in wire.ViewAsHeader. It returns nil if there is no such user. Optional.
	FindPerson func(ctx context.Context, read ledger.Read, by authz.Principal, text string) (*authz.Principal, error)
	// ProviderGroups and TrinoGroups are --oidc-groups-map and --trino-groups-map. They apply to the groups in wire.ViewAsHeader. Optional.
	ProviderGroups, TrinoGroups map[string][]string
	// Timeline lets clients read a warehouse as it was at a past point in time. It requires Ledger to be set. Optional.
	Timeline Timeline
	// CurrentAt returns when this node's state was last known to be current, or the zero time if that is unknown. If CurrentAt is
	// nil, the time is always unknown.
	CurrentAt func() time.Time
	// Audit is the audit log; nil discards all records.
	Audit Auditor
	// DefaultWarehouse returns the name of the default warehouse. If a request names no warehouse, the audit log records this name. Optional.
	DefaultWarehouse func() string
	// NodeID is sent in a header of each response. Required.
	NodeID string
	Logger *slog.Logger
	Events middleware.Events
	// Ready returns nil if this node should get requests, and otherwise the reason why not. If Ready is nil, the node is always ready.
	Ready func() error
	// ReadyForReads is like Ready, but for stale reads. Default: Ready.
	ReadyForReads func() error
	// InRotation returns an error if clients should be routed to other nodes even though this node is ready. The error gives the reason.
	// Optional.
	InRotation func() error
	// Stopping reports whether the node is finishing its last requests. Optional.
	Stopping func() bool
	// Promoted returns an error while a ready node waits to be promoted to voter. Optional.
	Promoted func() error
	// HasMember reports whether the given IP address belongs to a cluster member. If HasMember is nil, all addresses are treated as external.
	HasMember func(ip string) bool
	// Warnings returns problems of a ready node, in words that anybody may read.
	// Optional.
	Warnings func() []string
	// Metrics serves /metrics; nil omits that path.
	Metrics http.Handler
	// Console returns the handler of /ui/. Its argument is the API's handler, for the console to call. If Console is nil, /ui/ is not served.
	Console func(api http.Handler) http.Handler
	// Open lists additional routes that need no authentication.
	Open []OpenRoute
	// Proxies are trusted to name the client's address.
	Proxies middleware.Proxies
	// Origins are the web origins whose pages may use this node from a browser.
	Origins []string
	// Rates limits the rate of requests; nil sets no limits.
	Rates *middleware.Rates
	// ReadRestrictions lets a client load a restricted table if the client enforces read restrictions. If it is false,
	// such a table can't be loaded.
	ReadRestrictions bool
	// SharedTrino is true if restricted users can read through a shared Trino (--trino-access-control).
	SharedTrino bool
	// GuardViewOwners protects the views that Trino runs with the permissions of the view's owner. If it is set, a principal needs
	// authz.ActionDecideForUsers to write such a view.
	GuardViewOwners bool

	// Consistency applies to reads that do not choose one. Default linearizable.
	Consistency cluster.Consistency
	// MaxStaleness is the limit for bounded reads. Default 5 s.
	MaxStaleness time.Duration
	// RequestTimeout limits the time for handling a request once its body has arrived. Default 30 s: enough for an
	// election and a slow object store.
	RequestTimeout time.Duration
	// BodyTimeout limits the time in which a body must arrive. Default 60 s, which is enough for the largest allowed body at 10 Mbit/s.
	BodyTimeout time.Duration
	// BodyStall limits how long the server waits for the next bytes of a request body. Default 15 s.
	BodyStall time.Duration
	// SlowRequest is the threshold for logging a request as slow; 0 disables that.
	SlowRequest time.Duration
	// Tracer traces requests; nil traces none.
	Tracer *trace.Tracer
	// WriteTimeout limits the time in which the client must read the response. Default 5 min.
	WriteTimeout time.Duration
	// WriteStall limits the time in which the client must read the next 128 KiB. Default 1 min.
	WriteStall time.Duration
	// MaxHeaders limits the header fields of a request. Default 128.
	MaxHeaders int
	// MaxBodyBytes limits the size of a body. Default 64 MiB: commits of 32 MB occur.
	MaxBodyBytes int64
	// Memory limits the memory of requests. Default: budget.Unlimited.
	Memory budget.Limits
	// PackedBytes limits the cache of compressed documents. The default is 32 MiB, which holds about ten times as much
	// uncompressed data. The cache of schemas for read restrictions is limited to half of this value.
	PackedBytes int64
	// MaxRequests limits the concurrent reads of one client. The pool that all clients share is a third larger than this limit, so one client
	// can't fill it. Changes have their own pool, with the same limits. Default 1536.
	MaxRequests int
}

func (o *Options) complete() error {
	if o.Authenticator == nil || o.Authorizer == nil || o.NodeID == "" {
		return errors.New("serve: Authenticator, Authorizer and NodeID are required")
	}
	o.Logger = cmp.Or(o.Logger, slog.Default())
	if o.Audit == nil {
		o.Audit = noAuditor{}
	}
	if o.Rates == nil {
		o.Rates = middleware.NewRates(middleware.RateOptions{})
	}
	if o.Ready == nil {
		o.Ready = func() error { return nil }
	}
	if o.ReadyForReads == nil {
		o.ReadyForReads = o.Ready
	}
	if o.CurrentAt == nil {
		o.CurrentAt = func() time.Time { return time.Time{} }
	}
	if o.Warnings == nil {
		o.Warnings = func() []string { return nil }
	}
	o.MaxStaleness = cmp.Or(o.MaxStaleness, 5*time.Second)
	o.RequestTimeout = cmp.Or(o.RequestTimeout, 30*time.Second)
	o.BodyTimeout = cmp.Or(o.BodyTimeout, time.Minute)
	o.BodyStall = cmp.Or(o.BodyStall, 15*time.Second)
	o.WriteTimeout = cmp.Or(o.WriteTimeout, 5*time.Minute)
	o.WriteStall = cmp.Or(o.WriteStall, time.Minute)
	o.MaxHeaders = cmp.Or(o.MaxHeaders, 128)
	o.MaxBodyBytes = cmp.Or(o.MaxBodyBytes, 64<<20)
	o.Memory = cmp.Or(o.Memory, budget.Unlimited)
	o.PackedBytes = cmp.Or(o.PackedBytes, 32<<20)
	o.MaxRequests = cmp.Or(o.MaxRequests, 1536)
	return nil
}
