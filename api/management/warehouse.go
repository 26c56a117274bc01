package management

import (
	"encoding/json"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
)

// Warehouse is a warehouse without its secrets.
type Warehouse struct {
	Name          string   `json:"name"`
	Root          string   `json:"root" doc:"Default storage location of tables."`
	AllowedRoots  []string `json:"allowed_roots" doc:"Further storage prefixes where tables may be placed."`
	Generation    uint64   `json:"generation" doc:"Changes with each change of the warehouse."`
	FromSettings  bool     `json:"from_settings" doc:"The nodes' settings define the warehouse and the access to its store."`
	Endpoint      *string  `json:"endpoint" doc:"URL of the store. Null is the cloud provider's, or without own credentials the one in the nodes' settings."`
	Region        *string  `json:"region"`
	PathStyle     bool     `json:"path_style" doc:"The bucket is in the path."`
	HostStyle     bool     `json:"host_style" doc:"The bucket is in the host name. If both are false, the endpoint or the nodes' settings decide."`
	STSEndpoint   *string  `json:"sts_endpoint" doc:"URL of the Security Token Service that issues vended credentials."`
	STSRole       *string  `json:"sts_role" doc:"ARN of the role whose vended credentials clients get."`
	STSExternalID *string  `json:"sts_external_id"`
	// Delegation is the preferred method of file access for clients that don't request a method.
	Delegation Delegation `json:"delegation" ref:"Delegation"`
	// ClientAccess and ClientAccessNote are omitted in lists of warehouses, because the node must open the store to determine them.
	ClientAccess     ClientAccess `json:"client_access,omitempty" schema:"enum: [temporary-credentials, store-credentials, signed-requests, none]" doc:"What this node gives to a client that requests no particular access to files. Lists leave it out."`
	ClientAccessNote string       `json:"client_access_note,omitempty" doc:"The cause of that access and how to change it, for people."`
	StoreWarning     string       `json:"store_warning,omitempty" doc:"Set if a versioned bucket keeps deleted files forever. Only for callers who may manage the warehouse, and not in lists."`
	ShareCredentials bool         `json:"share_credentials" doc:"Clients may get the store's own credentials if vended credentials are unavailable."`
	// ClientDefaults and ClientOverrides are settings for clients.
	ClientDefaults    map[string]string `json:"client_defaults" ref:"ClientSettings"`
	ClientOverrides   map[string]string `json:"client_overrides" ref:"ClientSettings"`
	ServerPlanning    bool              `json:"server_planning" doc:"Clients are told to let the nodes plan their scans."`
	ReadOnly          bool              `json:"read_only" doc:"Changes of namespaces, tables and views are refused."`
	MaxFormatVersion  uint32            `json:"max_format_version" doc:"The highest format version that tables may get. 0 is any."`
	PurgeDelaySeconds int64             `json:"purge_delay_seconds" doc:"How long a drop with purge can be undone."`
	UndoWindow        string            `json:"undo_window,omitempty" doc:"How long changes can be taken back, for people. Lists leave it out."`
	Maintenance       string            `json:"maintenance" doc:"The scheduled maintenance of its tables: all, off, or a list of parts with commas."`
	MaintenanceEngine *string           `json:"maintenance_engine" doc:"The URL of the Spark or Trino that compacts what a worker can't."`
	Properties        map[string]string `json:"properties" doc:"The properties that its tables inherit."`
	OwnCredentials    bool              `json:"own_credentials" doc:"The warehouse has credentials of its own, which are never shown. Otherwise nodes use theirs."`
	Credentials       *string           `json:"credentials" doc:"The public part of the credentials, such as an access key's id. Null if there are none or the caller may not manage the warehouse."`
	// CreatedAt is null if the time of creation is unknown. ChangedAt is null if the warehouse has never changed.
	CreatedAt *time.Time `json:"created_at"`
	ChangedAt *time.Time `json:"changed_at"`
}

// Access returns a human-readable text that says which credentials the nodes use for the store.
func (wh *Warehouse) Access() string {
	switch {
	case wh.FromSettings:
		return "access from the nodes' settings"
	case !wh.OwnCredentials:
		return "access with the nodes' credentials"
	case wh.Credentials == nil:
		return "access with its own credentials"
	}
	return "access with its own credentials: " + *wh.Credentials
}

// ClientsGet returns a human-readable text that says how clients get access to table files, for example through vended credentials.
func (wh *Warehouse) ClientsGet() string {
	text := map[ClientAccess]string{
		AccessTemporary: "vended credentials for each table", AccessShared: "the store's own credentials",
		AccessSigned: "signed requests", AccessNone: "no credentials",
	}[wh.ClientAccess]
	if wh.ClientAccessNote != "" {
		text += " (" + wh.ClientAccessNote + ")"
	}
	return text
}

// WarehouseList is a page of warehouses.
type WarehouseList struct {
	Warehouses    []Warehouse `json:"warehouses"`
	NextPageToken string      `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// WarehouseStatus counts the objects in a warehouse, and lists the problems with its store.
type WarehouseStatus struct {
	Namespaces int               `json:"namespaces" doc:"Their number, at any depth."`
	Tables     int               `json:"tables"`
	Views      int               `json:"views"`
	Problems   map[string]string `json:"problems" doc:"The reason for each node that can't use the store."`
	Checking   []string          `json:"checking,omitempty" doc:"The nodes that still test a new or changed store. Missing if there are none."`
	Unknown    []string          `json:"unknown,omitempty" doc:"The nodes that don't respond. Missing if there are none."`
}

// WarehouseCredentials are a warehouse's own credentials for its kind of store.
type WarehouseCredentials struct {
	AccessKeyID       string          `json:"access_key_id,omitempty"`
	SecretAccessKey   string          `json:"secret_access_key,omitempty"`
	ServiceAccountKey json.RawMessage `json:"service_account_key,omitempty" doc:"The content of the key file."`
	AccountKey        string          `json:"account_key,omitempty"`
	SASToken          string          `json:"sas_token,omitempty"`
}

// CreateWarehouse is a request for a new warehouse.
type CreateWarehouse struct {
	Name         string                `json:"name" schema:"maxLength: 128, pattern: '^[A-Za-z0-9][A-Za-z0-9._-]*$'"`
	Root         string                `json:"root" schema:"minLength: 1" doc:"An absolute path, file://, s3://, gs:// or abfss://"`
	AllowedRoots []string              `json:"allowed_roots,omitempty" schema:"maxItems: 32"`
	Endpoint     string                `json:"endpoint,omitempty" doc:"URL of the store. Requires credentials."`
	Region       string                `json:"region,omitempty"`
	PathStyle    *bool                 `json:"path_style,omitempty" doc:"True puts the bucket into the path, false into the host name."`
	Credentials  *WarehouseCredentials `json:"credentials,omitempty" nullable:"false"`

	STSEndpoint   string `json:"sts_endpoint,omitempty" doc:"Requires credentials."`
	STSRole       string `json:"sts_role,omitempty" doc:"Requires credentials."`
	STSExternalID string `json:"sts_external_id,omitempty" doc:"Requires credentials."`

	Delegation       Delegation        `json:"delegation,omitempty" ref:"Delegation"`
	ShareCredentials bool              `json:"share_credentials,omitempty"`
	ClientDefaults   map[string]string `json:"client_defaults,omitempty" ref:"ClientSettings"`
	ClientOverrides  map[string]string `json:"client_overrides,omitempty" ref:"ClientSettings"`
	ServerPlanning   bool              `json:"server_planning,omitempty"`
	MaxFormatVersion uint32            `json:"max_format_version,omitempty"`

	PurgeDelaySeconds *jsonbody.Integer `json:"purge_delay_seconds,omitempty" schema:"minimum: 0" doc:"How long a purge can be undone. The default is 7 days."`
	Maintenance       *string           `json:"maintenance,omitempty" schema:"examples: [all, 'off', 'expire,orphans']" doc:"The default is off."`
	Properties        map[string]string `json:"properties,omitempty" doc:"Its tables inherit them. The default of write.metadata.compression-codec is gzip."`
}

// UpdateWarehouse is a request to change a warehouse. Missing fields stay unchanged.
type UpdateWarehouse struct {
	ExpectedGeneration *uint64               `json:"expected_generation,omitempty" doc:"The warehouse must have this generation. Null accepts any."`
	AllowedRoots       *[]string             `json:"allowed_roots,omitempty" schema:"maxItems: 32"`
	Endpoint           *string               `json:"endpoint,omitempty" doc:"URL of the store. A change requires the credentials again."`
	Region             *string               `json:"region,omitempty"`
	PathStyle          *bool                 `json:"path_style,omitempty" doc:"True puts the bucket into the path, false into the host name."`
	Credentials        *WarehouseCredentials `json:"credentials,omitempty" nullable:"false"`
	NodeCredentials    bool                  `json:"node_credentials,omitempty" doc:"Delete the warehouse's own credentials and endpoint. Nodes use theirs."`

	STSEndpoint   *string `json:"sts_endpoint,omitempty"`
	STSRole       *string `json:"sts_role,omitempty"`
	STSExternalID *string `json:"sts_external_id,omitempty"`

	Delegation        *Delegation        `json:"delegation,omitempty" ref:"Delegation"`
	ShareCredentials  *bool              `json:"share_credentials,omitempty"`
	ClientDefaults    *map[string]string `json:"client_defaults,omitempty" ref:"ClientSettings"`
	ClientOverrides   *map[string]string `json:"client_overrides,omitempty" ref:"ClientSettings"`
	ServerPlanning    *bool              `json:"server_planning,omitempty"`
	ReadOnly          *bool              `json:"read_only,omitempty"`
	MaxFormatVersion  *uint32            `json:"max_format_version,omitempty"`
	PurgeDelaySeconds *jsonbody.Integer  `json:"purge_delay_seconds,omitempty" schema:"minimum: 0"`
	Maintenance       *string            `json:"maintenance,omitempty" schema:"examples: [all, 'off', 'expire,orphans']"`
	MaintenanceEngine *string            `json:"maintenance_engine,omitempty" schema:"examples: ['sc://spark.example.com']" doc:"Needs the permission ManageCluster too. An empty text removes it."`

	Properties       map[string]string `json:"properties,omitempty" doc:"Sets properties that its tables inherit. The others stay."`
	RemoveProperties []string          `json:"remove_properties,omitempty"`
}
