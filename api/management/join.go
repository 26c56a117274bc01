package management

import "time"

// PathAdmission is where a new machine gets the cluster's CA, and then exchanges its join token.
const PathAdmission = pathCluster + "/admission"

// AdmissionHello lets a new machine verify the node before it sends its token.
type AdmissionHello struct {
	CA   []byte    `json:"ca" doc:"The certificates of the cluster's CA, as concatenated DER. A join token has their SHA-256."`
	Time time.Time `json:"time" doc:"The node's clock."`
}

// AdmissionRequest asks for the settings and secrets of the cluster's machines.
type AdmissionRequest struct {
	Secret         []byte `json:"secret" doc:"The secret part of a join token."`
	NodeID         string `json:"node_id" doc:"The id of the new node."`
	IP             string `json:"ip" doc:"The address of the new machine."`
	CommandVersion uint32 `json:"command_version" doc:"The newest command version that the new node supports."`
	DryRun         bool   `json:"dry_run,omitempty" doc:"Marks the audit record. The response is the same."`
}
