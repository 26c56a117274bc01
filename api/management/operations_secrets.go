package management

import (
	"net/http"
)

// The operations on the keys that encrypt secrets.
var (
	OpShowSecrets = declare[None, SecretStatus](Declaration{
		ID: "showSecrets", Tag: "secrets", Method: http.MethodGet, Path: pathRoot + "/secrets", Permission: "ShowSecrets",
		Summary:     "Show the keys that encrypt secrets, and which nodes can decrypt them",
		Description: "Returns the names of keys, never the keys or the secrets. Works without a leader.",
		Returns:     "The data keys of the state, and the secret keys of all nodes.", Index: true,
	})

	OpRotateSecrets = declare[None, SecretRotation](Declaration{
		ID: "rotateSecrets", Tag: "secrets", Method: http.MethodPost, Path: pathRoot + "/secrets/rotate", Permission: "ManageSecrets", Change: "RotateSecrets",
		Summary: "Encrypt all secrets again with a new data key",
		Description: "The secret key of the called node encrypts the new data key. Data keys that are no longer used are deleted. The leader\n" +
			"completes an interrupted rotation. Without `force` the request fails if a node does not have that secret key or does not\n" +
			"answer, or if some secrets can't be decrypted.\n",
		Query:   []Parameter{{Name: "force", AllowEmpty: true, Schema: "type: boolean", Description: "Rotate even if some nodes lack the secret key or some secrets can't be decrypted."}},
		Returns: "The result of the rotation.", Index: true, Errors: map[int]string{409: "secretsRefused"},
	})
)
