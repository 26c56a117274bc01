package management

import (
	"net/http"
)

// The operations on the cluster and its nodes.
var (
	OpShowCluster = declare[None, ClusterStatus](Declaration{
		ID: "showCluster", Tag: "cluster", Method: http.MethodGet, Path: pathCluster, Permission: "ShowCluster",
		Summary: "Show the state of the cluster",
		Description: "Any node can be called; the leader answers. Without a leader the node returns its own view and the reason why there is\n" +
			"none.\n",
		Returns: "The cluster.",
	})

	OpListMembers = declare[None, MemberList](Declaration{
		ID: "listMembers", Tag: "cluster", Method: http.MethodGet, Path: pathRoot + "/members", Permission: "ShowCluster",
		Summary: "List the nodes",
		Returns: "The nodes.",
	})

	OpVerifyCluster = declare[None, ClusterVerification](Declaration{
		ID: "verifyCluster", Tag: "cluster", Method: http.MethodGet, Path: pathCluster + "/verify", Permission: "ShowCluster",
		Summary: "Compare the states of all nodes at one log index",
		Description: "Writes continue meanwhile. With `deep` each node reads all its data from disk, for at most four minutes. A node with\n" +
			"damaged data answers and then stops permanently.\n",
		Query:   []Parameter{{Name: "deep", AllowEmpty: true, Schema: "type: boolean, default: false", Description: "Make each node read all its data from disk."}},
		Returns: "The result. `ok` is false if a node differs, is damaged or did not respond.",
	})

	OpJoinCluster = declare[JoinRequest, MembershipChange](Declaration{
		ID: "joinCluster", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/join", Permission: "ManageCluster", Change: "JoinCluster",
		Summary: "Make this node join a cluster",
		Description: "The called node joins the cluster at these gossip addresses. It must not have any state. A node that is started with\n" +
			"`--join` does not need this request.\n",
		Returns: "The node is a member.", Errors: map[int]string{409: "refused"},
	})

	OpLeaveCluster = declare[None, MembershipChange](Declaration{
		ID: "leaveCluster", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/leave", Permission: "ManageCluster", Change: "LeaveCluster",
		Summary:     "Remove this node from its cluster permanently",
		Description: "A leader transfers leadership first. The process keeps running, but serves nothing.",
		Returns:     "The node is no longer a member.", Errors: map[int]string{409: "refused"},
	})

	OpTransferLeadership = declare[TransferRequest, MembershipChange](Declaration{
		ID: "transferLeadership", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/transfer", Permission: "ManageCluster", Change: "TransferLeadership",
		Summary:      "Transfer leadership to another voter",
		Description:  "Without a name, the most up-to-date voter becomes the leader.",
		OptionalBody: true,
		Returns:      "The new leader.", Errors: map[int]string{404: "notFound", 409: "refused"},
	})

	OpFinishUpgrade = declare[None, FinishedUpgrade](Declaration{
		ID: "finishUpgrade", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/upgrade/finish", Permission: "ManageCluster", Change: "FinishUpgrade",
		Summary: "Make an upgrade final",
		Description: "While a node runs with `--upgrade manual`, the cluster keeps the older version's formats until this call.\n" +
			"The response 409 names the members that are too old or don't respond. The call can be repeated.\n",
		Returns: "The upgrade is finished, now or already.", Errors: map[int]string{409: "refused"},
	})

	OpShowTime = declare[None, ClusterTime](Declaration{
		ID: "showTime", Tag: "cluster", Method: http.MethodGet, Path: pathCluster + "/time", Permission: "ShowCluster",
		Summary: "Compare the cluster's time with the clocks of its voters",
		Returns: "The time and its gaps.", Errors: map[int]string{409: "refused"},
	})

	OpSetTime = declare[None, TimeChange](Declaration{
		ID: "setTime", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/time", Permission: "ManageCluster", Change: "SetTime",
		Summary: "Set the cluster's time to the clocks of most voters",
		Description: "The time goes forward or back. Tables, keys, tasks and schedules with times in the future get the present time. No delay that\n" +
			"protects data ends by this. The call can be repeated.\n",
		Returns: "The time matches the clocks.", Errors: map[int]string{409: "refused"},
	})

	OpActivateCluster = declare[None, ActivatedCluster](Declaration{
		ID: "activateCluster", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/activate", Permission: "ManageCluster", Change: "ActivateCluster",
		Summary: "Let purges and maintenance continue after a restore, recovery or revert",
		Description: "Releases all holds that these have caused, in one transaction. Stop every other cluster that uses the same warehouses first.\n" +
			"The clusters from which this one was restored or recovered refuse changes once they see the activation in their backup store.\n" +
			"A restore drill refuses with 403. The call can be repeated.\n",
		Returns: "The holds are released, now or already.", Index: true, Errors: map[int]string{422: "keyReused"},
	})

	OpKeepCluster = declare[None, KeptCluster](Declaration{
		ID: "keepCluster", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/keep", Permission: "ManageCluster", Change: "KeepCluster",
		Summary: "Keep this cluster although another one was recovered from it",
		Description: "A cluster that meets such a successor refuses changes with 503 until this call, and ignores that successor afterwards.\n" +
			"Stop the successor first. The call can be repeated.\n",
		Returns: "The cluster takes changes, now or already.",
	})

	OpListGossipKeys = declare[None, KeyringState](Declaration{
		ID: "listGossipKeys", Tag: "cluster", Method: http.MethodGet, Path: pathCluster + "/keyring", Permission: "ShowCluster",
		Summary:     "List the ids of every node's gossip keys",
		Description: "Returns the ids of keys, never the keys. Works without a leader. A node that does not respond is listed with the reason.",
		Returns:     "The keys.",
	})

	OpListJoinTokens = declare[None, JoinTokenList](Declaration{
		ID: "listJoinTokens", Tag: "cluster", Method: http.MethodGet, Path: pathCluster + "/join-tokens", Permission: "ManageCluster",
		Summary: "List the valid join tokens",
		Returns: "The tokens without their secrets.",
	})

	OpCreateJoinToken = declare[CreateJoinToken, NewJoinToken](Declaration{
		ID: "createJoinToken", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/join-tokens", Permission: "ManageCluster", Change: "CreateJoinToken",
		Summary:     "Create a token for floeberg join",
		Description: "A token yields all secrets of the cluster. Only members of the group admin without a tenant manage tokens.",
		Returns:     "The token. No other response has its secret.",
	})

	OpRevokeJoinToken = declare[None, None](Declaration{
		ID: "revokeJoinToken", Tag: "cluster", Method: http.MethodDelete, Path: pathCluster + "/join-tokens/{token}", Permission: "ManageCluster", Change: "RevokeJoinToken",
		Summary: "Revoke a join token",
		Returns: "The token is revoked.",
	})

	OpInstallGossipKey = declare[KeyringChange, KeyringState](Declaration{
		ID: "installGossipKey", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/keyring/install", Permission: "ManageCluster", Change: "InstallGossipKey",
		Summary:     "Install a gossip key on every node, for decryption",
		Description: "Changes nothing and fails if a node does not respond.",
		Returns:     "The keys of every node after the change.", Errors: map[int]string{409: "keyringRefused"},
	})

	OpUseGossipKey = declare[KeyringChange, KeyringState](Declaration{
		ID: "useGossipKey", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/keyring/use", Permission: "ManageCluster", Change: "UseGossipKey",
		Summary:     "Make every node encrypt gossip with an installed key",
		Description: "The id of the key is enough. Changes nothing and fails if a node does not respond or does not have the key.",
		Returns:     "The keys of every node after the change.", Errors: map[int]string{409: "keyringRefused"},
	})

	OpRemoveGossipKey = declare[KeyringChange, KeyringState](Declaration{
		ID: "removeGossipKey", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/keyring/remove", Permission: "ManageCluster", Change: "RemoveGossipKey",
		Summary:     "Delete a gossip key from every node",
		Description: "The id of the key is enough. Changes nothing and fails if a node does not respond or encrypts with the key.",
		Returns:     "The keys of every node after the change.", Errors: map[int]string{409: "keyringRefused"},
	})

	OpShowTraffic = declare[None, Traffic](Declaration{
		ID: "showTraffic", Tag: "cluster", Method: http.MethodGet, Path: pathCluster + "/traffic", Permission: "ShowCluster",
		Summary: "Show the requests, errors and latency of the last hour",
		Description: "Adds up the requests to the Iceberg API of all members. Each node keeps its history in\n" +
			"memory until it restarts. Works without a leader. A node that does not respond is listed as missing.\n",
		Returns: "The history.",
	})

	OpShowLogLevel = declare[None, LogLevelState](Declaration{
		ID: "showLogLevel", Tag: "cluster", Method: http.MethodGet, Path: pathCluster + "/log-level", Permission: "ShowCluster",
		Summary:     "Show the log level of every node",
		Description: "Works without a leader. A node that does not respond is listed with the reason.",
		Returns:     "The levels.",
	})

	OpChangeLogLevel = declare[LogLevelChange, LogLevelState](Declaration{
		ID: "changeLogLevel", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/log-level", Permission: "ManageCluster", Change: "SetLogLevel",
		Summary:     "Change the log level of running nodes",
		Description: "The change lasts until a node restarts or reloads its settings.",
		Returns:     "The levels of the nodes after the change.", Errors: map[int]string{404: "notFound", 409: "refused"},
	})

	OpGatherSupport = declare[None, SupportBundle](Declaration{
		ID: "gatherSupport", Tag: "cluster", Method: http.MethodGet, Path: pathRoot + "/support", Permission: "ManageCluster",
		Summary: "Collect diagnostics of all nodes",
		Description: "Version, settings, status, metrics, the last log lines, profiles, and the names and sizes of files of every node, without\n" +
			"secrets.\n",
		Returns: "The diagnostics.",
	})

	OpRemoveMember = declare[None, MembershipChange](Declaration{
		ID: "removeMember", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/members/{node}/remove", Permission: "ManageCluster", Change: "RemoveMember",
		Summary:     "Remove a node from the cluster permanently",
		Description: "The node may be dead or alive. A leader transfers leadership first. Removing a node again is no error.",
		Returns:     "The change is made, now or earlier.", Errors: map[int]string{409: "refused"},
	})

	OpPromoteMember = declare[None, MembershipChange](Declaration{
		ID: "promoteMember", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/members/{node}/promote", Permission: "ManageCluster", Change: "PromoteMember",
		Summary:     "Give a node a vote",
		Description: "The node must answer and have caught up with the log.",
		Returns:     "The change is made, now or earlier.", Errors: map[int]string{409: "refused"},
	})

	OpDemoteMember = declare[None, MembershipChange](Declaration{
		ID: "demoteMember", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/members/{node}/demote", Permission: "ManageCluster", Change: "DemoteMember",
		Summary:     "Remove a node's vote",
		Description: "The node keeps the state and serves reads. It gets a vote again only by a promotion.",
		Returns:     "The change is made, now or earlier.", Errors: map[int]string{409: "refused"},
	})
)
