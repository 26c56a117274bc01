package authz

import (
	"encoding/binary"
	"net/netip"
	"time"
)

// Request asks whether a principal may do something to a resource.
type Request struct {
	Principal Principal
	Action    Action
	Resource  Resource
	Context   Context
}

// AppendKey appends a cache key for the request to key. The cache key covers everything that a decision can depend on, except
// the policies, the labels and the context. Equal requests have equal keys.
func (r *Request) AppendKey(key []byte) []byte {
	p, to := &r.Principal, &r.Resource
	for _, texts := range [][]string{
		{string(r.Action), string(to.Kind), to.Warehouse, to.Name, p.ID, p.Name, p.VerifiedName, p.Tenant, string(p.AuthMethod), string(p.Type)}, to.Namespace, p.Groups,
	} {
		key = binary.AppendUvarint(key, uint64(len(texts)))
		for _, text := range texts {
			key = append(binary.AppendUvarint(key, uint64(len(text))), text...)
		}
	}
	if p.BreakGlass {
		key = append(key, 1)
	}
	return key
}

// Context is the circumstances of a request that policies can use.
type Context struct {
	// Time is the replicated time.
	Time time.Time
	// Source is the client's address, or the zero value if the address is unknown. If the address is unknown, a policy that tests the address
	// permits nothing.
	Source netip.Addr
	// Access is the requested access to the table's files.
	Access Access
	// ReferencedBy lists the views through which the client claims to read the resource, the outermost view first.
	ReferencedBy []Resource
}

// Access is a kind of access to a table's files.
type Access string

// The kinds of access.
const (
	AccessNone  Access = "none"
	AccessRead  Access = "read"
	AccessWrite Access = "write"
)
