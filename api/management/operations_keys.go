package management

import (
	"net/http"
)

// The operations on API keys.
var (
	OpListKeys = declare[None, KeyList](Declaration{
		ID: "listKeys", Tag: "keys", Method: http.MethodGet, Path: pathRoot + "/keys", Permission: "ListKeys",
		Summary: "List the API keys",
		Description: "Sorted by id, without their secrets. Ended keys stay listed for 30 days. A principal with a tenant sees only the keys of\n" +
			"that tenant.\n",
		Query: []Parameter{
			{Name: "created_by", Description: "Only the keys that this creator has made, those that were made with them, and so on. It is the id of a key, or the id\n" +
				"or name of a principal. A creator that is no key and has made none is refused.\n"},
			pageToken, pageSize,
		},
		Returns: "The keys.",
	})

	OpCreateKey = declare[CreateKey, NewKey](Declaration{
		ID: "createKey", Tag: "keys", Method: http.MethodPost, Path: pathRoot + "/keys", Permission: "ManageKeys", Change: "CreateKey",
		Summary:     "Create an API key",
		Description: "Only this response has the secret. A retry with the same Idempotency-Key gets a 409 that names the new key.",
		Returns:     "The key.",
	})

	OpUpdateKey = declare[UpdateKey, UpdatedKey](Declaration{
		ID: "updateKey", Tag: "keys", Method: http.MethodPatch, Path: pathRoot + "/keys/{key}", Permission: "ManageKeys", Change: "UpdateKey",
		Summary: "Change the groups of an API key",
		Description: "The change applies on all nodes as soon as the request is answered, also to the key's tokens and to the other valid keys of\n" +
			"its principal. Without `force` the request fails if it shortens the time for which an admin has a key.\n",
		Returns: "The changed key.", Errors: map[int]string{409: "keyRefused"},
	})

	OpRevokeKey = declare[None, Key](Declaration{
		ID: "revokeKey", Tag: "keys", Method: http.MethodPost, Path: pathRoot + "/keys/{key}/revoke", Permission: "ManageKeys", Change: "RevokeKey",
		Summary: "Revoke an API key",
		Description: "This also revokes the older keys of its principal, and a name stands for all of them. No node accepts these keys as soon as\n" +
			"the request is answered. An expired key can then no longer be rotated. Without `force` the request fails if it shortens the\n" +
			"time for which an admin has a key.\n",
		Query:   []Parameter{{Name: "force", AllowEmpty: true, Schema: "type: boolean", Description: "Revoke the key even if no admin has a key afterwards."}},
		Returns: "The changed key.", Errors: map[int]string{409: "keyRefused"},
	})

	OpRotateKey = declare[RotateKey, NewKey](Declaration{
		ID: "rotateKey", Tag: "keys", Method: http.MethodPost, Path: pathRoot + "/keys/{key}/rotate", Permission: "ManageKeys", Change: "RotateKey",
		Summary: "Replace an API key by a new one",
		Description: "The new key has the same principal, name, groups and tenant. The old one stays valid for a while. Only this response has the\n" +
			"secret. A key can be rotated until 30 days after its expiry.\n",
		Returns: "The new key.", Errors: map[int]string{409: "keyRefused"},
	})

	OpWhoami = declare[None, Caller](Declaration{
		ID: "whoami", Tag: "keys", Method: http.MethodGet, Path: pathRoot + "/whoami", Permission: "GetConfig",
		Summary:     "Show the caller and its permissions",
		Description: "Needs no permission and no leader. The node answers from its own state, and records no denials in the audit log.",
		Query: []Parameter{
			{Name: "warehouse", Description: "The warehouse to list the permissions on. Without it, the default one."},
			{Name: "name", Description: "A namespace, table or view to list the permissions on, with its levels separated by `%1F`."},
			{Name: "warehouses", AllowEmpty: true, Schema: "type: boolean", Description: "Also list the warehouses that the caller may connect to."},
		},
		Returns: "The caller.",
	})

	OpShowIdempotencyKey = declare[None, IdempotencyKey](Declaration{
		ID: "showIdempotencyKey", Tag: "keys", Method: http.MethodGet, Path: pathRoot + "/idempotency-keys/{uuid}", Permission: "GetConfig",
		Summary:     "Show whether a change of the caller was made",
		Description: "Needs no permission, because each caller has Idempotency-Keys of its own. The read is always linearizable.",
		Returns:     "The outcome.",
	})
)
