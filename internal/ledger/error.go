package ledger

import (
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
)

// Kind is the class of a refusal. Kinds are stored in idempotency records: never rename one.
type Kind string

// The kinds, and when each is returned.
const (
	// KindInvalid is returned when the request is malformed, whatever the state.
	KindInvalid Kind = "invalid"
	// KindForbiddenLocation is returned when a location lies outside the warehouse's roots.
	KindForbiddenLocation Kind = "forbidden-location"
	// KindUnprocessable is returned when a request contradicts itself.
	KindUnprocessable Kind = "unprocessable"
	// KindKeyReused is returned when an Idempotency-Key was already used for a different request.
	KindKeyReused Kind = "key-reused"
	// KindUnsupported is returned when the protocol defines a feature that floeberg lacks.
	KindUnsupported Kind = "unsupported"
	// KindTooLarge is returned when a document or request is over a documented limit.
	KindTooLarge Kind = "too-large"
	// KindNoSuchWarehouse is returned when the warehouse does not exist.
	KindNoSuchWarehouse Kind = "no-such-warehouse"
	// KindNoSuchNamespace is returned when the namespace does not exist.
	KindNoSuchNamespace Kind = "no-such-namespace"
	// KindNoSuchTable is returned when the table does not exist.
	KindNoSuchTable Kind = "no-such-table"
	// KindNoSuchView is returned when the view does not exist.
	KindNoSuchView Kind = "no-such-view"
	// KindNoSuchPlan is returned when a plan id is invalid, or its snapshot has expired.
	KindNoSuchPlan Kind = "no-such-plan"
	// KindNoSuchPlanTask is returned when a plan task is invalid, or its snapshot has expired.
	KindNoSuchPlanTask Kind = "no-such-plan-task"
	// KindNoSuchTask is returned when the background job does not exist.
	KindNoSuchTask Kind = "no-such-task"
	// KindNoSuchPolicyVersion is returned when the version of a policy set does not exist, or was deleted.
	KindNoSuchPolicyVersion Kind = "no-such-policy-version"
	// KindNoSuchGrant is returned when the grant to revoke, or the mask or filter to drop, does not exist.
	KindNoSuchGrant Kind = "no-such-grant"
	// KindPoliciesChanged is returned when the policy set is at another version than the request expects.
	KindPoliciesChanged Kind = "policies-changed"
	// KindPolicyLockout is returned when the new policies would forbid their author to change them again.
	KindPolicyLockout Kind = "policy-lockout"
	// KindReadRestricted is returned when policies restrict reads of a table and the client can't enforce the restrictions.
	KindReadRestricted Kind = "read-restricted"
	// KindViewOwner is returned when a view would run with the permissions of a user whom the caller may not set as its
	// owner.
	KindViewOwner Kind = "view-owner"
	// KindUnencrypted is returned when a commit adds an unencrypted snapshot to a table that asks for encryption.
	KindUnencrypted Kind = "unencrypted"
	// KindReadOnly is for a change in a warehouse that is read only.
	KindReadOnly Kind = "read-only"
	// KindWarehouseRefused is returned when a change of a warehouse is unsafe, for example because it would harm
	// another warehouse.
	KindWarehouseRefused Kind = "warehouse-refused"
	// KindWarehouseChanged is returned when the warehouse is at another generation than the request expects.
	KindWarehouseChanged Kind = "warehouse-changed"
	// KindStoreRefused is returned when an object store denies the catalog access. This refusal does not depend on the replicated state.
	KindStoreRefused Kind = "store-refused"
	// KindNoSuchKey is returned when the API key does not exist.
	KindNoSuchKey Kind = "no-such-key"
	// KindKeyRefused is returned when a change of an API key would lock all admins out, or does not fit the key's status.
	KindKeyRefused Kind = "key-refused"
	// KindKeyForbidden is returned when a new key would have more permissions than the caller.
	KindKeyForbidden Kind = "key-forbidden"
	// KindNoSuchNode is returned when the cluster has no such node.
	KindNoSuchNode Kind = "no-such-node"
	// KindMembershipRefused is returned when a change of the cluster's membership would do harm.
	KindMembershipRefused Kind = "membership-refused"
	// KindKeyringRefused is returned when a change of gossip keys would cut nodes off.
	KindKeyringRefused Kind = "keyring-refused"
	// KindSettingsRefused is returned when a node refuses a change of the cluster settings.
	KindSettingsRefused Kind = "settings-refused"
	// KindSettingsBreaking is returned when a change of the cluster settings would break clients, and is not forced.
	KindSettingsBreaking Kind = "settings-breaking"
	// KindNotFound is returned when a metadata file is missing from the object store, or when the catalog has no record
	// of a dropped object.
	KindNotFound Kind = "not-found"
	// KindGone is returned when history does not cover a point in time, or when the files from that time may already have been deleted.
	KindGone Kind = "gone"
	// KindUndoRefused is returned when an undo would remove more than its caller expects, or can't restore everything.
	KindUndoRefused Kind = "undo-refused"
	// KindAlreadyExists is returned when the name or the location is taken.
	KindAlreadyExists Kind = "already-exists"
	// KindNotEmpty is returned when a namespace to be dropped still contains something.
	KindNotEmpty Kind = "not-empty"
	// KindCommitFailed is returned when a change certainly did not and will not apply.
	KindCommitFailed Kind = "commit-failed"
	// KindCommitUnknown is returned when a change was proposed and its outcome is unknown.
	KindCommitUnknown Kind = "commit-unknown"
	// KindRevoked is returned when the caller's authorization depends on a record, and that record has changed during the request.
	KindRevoked Kind = "revoked"
	// KindUnavailable is returned when nothing was proposed and a retry is safe.
	KindUnavailable Kind = "unavailable"
	// KindBusy is returned when a queue is full and nothing was proposed.
	KindBusy Kind = "busy"
)

// Error is a refusal. Its kind decides the HTTP status, and clients read its message.
type Error struct {
	Kind    Kind
	Message string
	// Cause is for the log; clients never see it.
	Cause error
}

// Error returns the message, followed by the cause if there is one.
func (e *Error) Error() string {
	if e.Cause != nil {
		return e.Message + ": " + e.Cause.Error()
	}
	return e.Message
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// KindOf returns the kind of the refusal in err's chain, or "" if there is none.
func KindOf(err error) Kind {
	var e *Error
	if errors.As(err, &e) {
		return e.Kind
	}
	return ""
}

// Refuse makes a refusal.
func Refuse(kind Kind, format string, args ...any) *Error {
	return &Error{Kind: kind, Message: fmt.Sprintf(format, args...)}
}

// RefuseBecause makes a refusal with a cause for the log.
func RefuseBecause(kind Kind, cause error, format string, args ...any) *Error {
	return &Error{Kind: kind, Message: fmt.Sprintf(format, args...), Cause: cause}
}

// Unreadable returns the refusal for a failed read: a disk error, a damaged record, or history that was already
// deleted.
func Unreadable(err error) error {
	if gone, ok := errors.AsType[*state.ForgottenError](err); ok {
		return forgotten(gone.History)
	}
	return RefuseBecause(KindUnavailable, err, "The catalog's state can't be read on this node")
}

// NoSuchWarehouse is the refusal for a warehouse that does not exist. The message depends only on name, so it reveals no hidden warehouse.
func NoSuchWarehouse(name string) error {
	if strings.Contains(name, "/") { // The REST protocol also allows a location here, and some clients ask their users for one.
		return Refuse(KindNoSuchWarehouse, "Warehouse does not exist: %s. Give the warehouse's name, not its location; floeberg whoami lists the names", name)
	}
	return Refuse(KindNoSuchWarehouse, "Warehouse does not exist: %s", name)
}

// MessageOf returns the client-facing message of an *Error, or the text of any other error. Both are shortened by Brief.
func MessageOf(err error) string {
	var e *Error
	if errors.As(err, &e) {
		return Brief(e.Message)
	}
	return Brief(err.Error())
}

// briefBegin and briefEnd are the numbers of bytes that Brief keeps at the beginning and at the end of a long message. The beginning names the
// object, and the end often says what to do.
const (
	briefBegin = 1500
	briefEnd   = 400
)

// Brief shortens a message before it is sent, logged or stored. Messages quote parts of
// requests, which may be long.
func Brief(text string) string {
	if len(text) <= briefBegin+briefEnd {
		return text
	}
	return strings.ToValidUTF8(text[:briefBegin]+" … "+text[len(text)-briefEnd:], "")
}
