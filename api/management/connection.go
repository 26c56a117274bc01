package management

// Connection has the facts about a warehouse that are needed to configure an engine.
type Connection struct {
	Store       string            `json:"store" schema:"enum: [s3, gs, abfss, file]" doc:"The scheme of the warehouse's root."`
	Credentials ClientAccess      `json:"credentials" schema:"enum: [temporary-credentials, store-credentials, none]" doc:"What this node gives to a client that requests credentials for files."`
	Delegation  Delegation        `json:"delegation" ref:"Delegation"`
	Settings    map[string]string `json:"settings" doc:"The settings that clients get, with defaults and overrides. An empty one is left to the client."`
	NeedsKey    bool              `json:"needs_key" doc:"False if authentication is off."`

	MaintenanceOff bool `json:"maintenance_off,omitempty" doc:"The warehouse's setting schedules no maintenance."`
}

// Delegation is a way in which clients get access to the files of tables.
type Delegation string

// The values of Delegation.
const (
	DelegateCredentials Delegation = "vended-credentials"
	DelegateSigning     Delegation = "remote-signing"
	DelegateNothing     Delegation = "none"
)

// ClientAccess says how a client can access a table's files if the client has only the catalog's address and an API key.
type ClientAccess string

// The values of ClientAccess.
const (
	AccessTemporary ClientAccess = "temporary-credentials"
	AccessShared    ClientAccess = "store-credentials"
	AccessSigned    ClientAccess = "signed-requests"
	AccessNone      ClientAccess = "none"
)
