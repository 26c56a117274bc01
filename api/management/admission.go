package management

import (
	"time"
)

// PathAdmission serves the cluster's CA to a new machine, and accepts its join token.
const PathAdmission = pathCluster + "/admission"

// AdmissionHello lets a new machine verify the node before it sends its token.
type AdmissionHello struct {
	// CA holds the CA certificates as concatenated DER. A join token contains the SHA-256 hash of these certificates.
	CA   []byte    `json:"ca"`
	Time time.Time `json:"time"`
}

// AdmissionRequest asks for the settings and secrets of the cluster's machines.
type AdmissionRequest struct {
	Secret         []byte `json:"secret"`
	NodeID         string `json:"node_id"`
	IP             string `json:"ip"`
	CommandVersion uint32 `json:"command_version"`
	DryRun         bool   `json:"dry_run,omitempty"`
}
