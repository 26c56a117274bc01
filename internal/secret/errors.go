package secret

import "errors"

var (
	// ErrNoKey is returned when the node has no secret key.
	ErrNoKey = errors.New("no secret key is set, so this node can't store or read secrets: " +
		"create one with 'floeberg secret keygen' and start every node with it as --secret-key")
	// ErrWrongKey is returned when another secret key is needed.
	ErrWrongKey = errors.New("this node can't read the cluster's secrets: its --secret-key is not the cluster's key")
	// ErrUnavailable is returned when the secret key can't be used now.
	ErrUnavailable = errors.New("the cluster's secrets can't be encrypted or read now")
	// ErrDamaged is returned when stored bytes are not a secret that was encrypted for the
	// given purpose.
	ErrDamaged = errors.New("damaged secret")
	// ErrRefused is returned when a rotation would lock out nodes or secrets.
	ErrRefused = errors.New("refused")
	// ErrBadKey is returned when a secret key or its URL is malformed.
	ErrBadKey = errors.New("not a secret key")
)
