package management

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// Warehouse is a warehouse without its secrets.
type Warehouse struct {
	Name         string   `json:"name"`
	Root         string   `json:"root"`
	AllowedRoots []string `json:"allowed_roots"`
	// Generation changes with each change of the warehouse.
	Generation uint64 `json:"generation"`
	// FromSettings is true if the nodes' settings define the warehouse and its store.
	FromSettings bool `json:"from_settings"`
	// Endpoint and Region are null if they are not set.
	Endpoint *string `json:"endpoint"`
	Region   *string `json:"region"`
	// PathStyle puts the bucket into the path, HostStyle into the host name. If both are false,
	// the endpoint or the nodes' settings decide.
	PathStyle bool `json:"path_style"`
	HostStyle bool `json:"host_style"`
	// STSEndpoint, STSRole and STSExternalID are null if they are not set. They say where and
	// as which role temporary credentials for clients are made.
	STSEndpoint   *string `json:"sts_endpoint"`
	STSRole       *string `json:"sts_role"`
	STSExternalID *string `json:"sts_external_id"`
	// Delegation is the preferred access to files for clients that request none.
	Delegation warehouse.Delegation `json:"delegation"`
	// ClientAccess is what those clients really get, and ClientAccessNote has the cause and the
	// mend. Lists have neither, because the node must open the store to know.
	ClientAccess     warehouse.ClientAccess `json:"client_access,omitempty"`
	ClientAccessNote string                 `json:"client_access_note,omitempty"`
	// ShareCredentials is true if clients may get the store's own credentials.
	ShareCredentials bool `json:"share_credentials"`
	// ClientDefaults and ClientOverrides are settings for clients.
	ClientDefaults  map[string]string `json:"client_defaults"`
	ClientOverrides map[string]string `json:"client_overrides"`
	// ServerPlanning is true if clients are told to let the nodes plan their scans.
	ServerPlanning bool `json:"server_planning"`
	// ReadOnly refuses changes of namespaces, tables and views.
	ReadOnly bool `json:"read_only"`
	// MaxFormatVersion is the highest format version that tables may get; 0 is any.
	MaxFormatVersion uint32 `json:"max_format_version"`
	// PurgeDelaySeconds is how long a drop with purge can be undone.
	PurgeDelaySeconds int64 `json:"purge_delay_seconds"`
	// Maintenance has the scheduled jobs of its tables: all, off or a list with commas.
	Maintenance string `json:"maintenance"`
	// MaintenanceEngine is the URL of a Spark or Trino server. It compacts the tables that a worker refuses.
	MaintenanceEngine *string `json:"maintenance_engine"`
	// OwnCredentials is true if the warehouse has credentials of its own, which are
	// never shown.
	OwnCredentials bool `json:"own_credentials"`
	// Credentials is the public part of them, such as an access key's ID. It is null if
	// there are none or the caller may not manage the warehouse.
	Credentials *string `json:"credentials"`
	// CreatedAt is null if it is unknown, ChangedAt if the warehouse never changed.
	CreatedAt *time.Time `json:"created_at"`
	ChangedAt *time.Time `json:"changed_at"`
}

// Access describes to people which credentials nodes use for the store.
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

// ClientsGet describes to people what clients get for the files of tables.
func (wh *Warehouse) ClientsGet() string {
	text := map[warehouse.ClientAccess]string{
		warehouse.AccessTemporary: "temporary credentials for each table", warehouse.AccessShared: "the store's own credentials",
		warehouse.AccessSigned: "signed requests", warehouse.AccessNone: "no credentials",
	}[wh.ClientAccess]
	if wh.ClientAccessNote != "" {
		text += " (" + wh.ClientAccessNote + ")"
	}
	return text
}

// WarehouseList is a page of warehouses.
type WarehouseList struct {
	Warehouses    []Warehouse `json:"warehouses"`
	NextPageToken string      `json:"next_page_token,omitempty"`
}

// WarehouseStatus is the use of a warehouse, and the state of its store.
type WarehouseStatus struct {
	Namespaces int `json:"namespaces"`
	Tables     int `json:"tables"`
	Views      int `json:"views"`
	// Problems has the reason for each node that can't use the store.
	Problems map[string]string `json:"problems"`
}

// WarehouseCredentials are a warehouse's own credentials for its kind of store.
type WarehouseCredentials struct {
	AccessKeyID     string `json:"access_key_id,omitempty"`
	SecretAccessKey string `json:"secret_access_key,omitempty"`
	// ServiceAccountKey is the content of a service account's key file.
	ServiceAccountKey json.RawMessage `json:"service_account_key,omitempty"`
	AccountKey        string          `json:"account_key,omitempty"`
	SASToken          string          `json:"sas_token,omitempty"`
}

// CreateWarehouse is a request for a new warehouse.
type CreateWarehouse struct {
	Name         string                `json:"name"`
	Root         string                `json:"root"`
	AllowedRoots []string              `json:"allowed_roots,omitempty"`
	Endpoint     string                `json:"endpoint,omitempty"`
	Region       string                `json:"region,omitempty"`
	PathStyle    *bool                 `json:"path_style,omitempty"`
	Credentials  *WarehouseCredentials `json:"credentials,omitempty"`

	STSEndpoint   string `json:"sts_endpoint,omitempty"`
	STSRole       string `json:"sts_role,omitempty"`
	STSExternalID string `json:"sts_external_id,omitempty"`

	Delegation       warehouse.Delegation `json:"delegation,omitempty"`
	ShareCredentials bool                 `json:"share_credentials,omitempty"`
	ClientDefaults   map[string]string    `json:"client_defaults,omitempty"`
	ClientOverrides  map[string]string    `json:"client_overrides,omitempty"`
	ServerPlanning   bool                 `json:"server_planning,omitempty"`
	MaxFormatVersion uint32               `json:"max_format_version,omitempty"`
}

// UpdateWarehouse is a request to change a warehouse. Missing fields stay unchanged.
type UpdateWarehouse struct {
	// ExpectedGeneration must be the current generation, or the change fails. Null
	// accepts any.
	ExpectedGeneration *uint64               `json:"expected_generation,omitempty"`
	AllowedRoots       *[]string             `json:"allowed_roots,omitempty"`
	Endpoint           *string               `json:"endpoint,omitempty"`
	Region             *string               `json:"region,omitempty"`
	PathStyle          *bool                 `json:"path_style,omitempty"`
	Credentials        *WarehouseCredentials `json:"credentials,omitempty"`
	// NodeCredentials replaces the warehouse's own credentials by the nodes'.
	NodeCredentials bool `json:"node_credentials,omitempty"`

	STSEndpoint   *string `json:"sts_endpoint,omitempty"`
	STSRole       *string `json:"sts_role,omitempty"`
	STSExternalID *string `json:"sts_external_id,omitempty"`

	Delegation        *warehouse.Delegation `json:"delegation,omitempty"`
	ShareCredentials  *bool                 `json:"share_credentials,omitempty"`
	ClientDefaults    *map[string]string    `json:"client_defaults,omitempty"`
	ClientOverrides   *map[string]string    `json:"client_overrides,omitempty"`
	ServerPlanning    *bool                 `json:"server_planning,omitempty"`
	ReadOnly          *bool                 `json:"read_only,omitempty"`
	MaxFormatVersion  *uint32               `json:"max_format_version,omitempty"`
	PurgeDelaySeconds *jsonbody.Integer     `json:"purge_delay_seconds,omitempty"`
	Maintenance       *string               `json:"maintenance,omitempty"`
	MaintenanceEngine *string               `json:"maintenance_engine,omitempty"`
}

const generationQuery = "expected_generation"

func (a *api) warehouseRoutes() []serve.Route {
	return []serve.Route{
		{Method: http.MethodGet, Path: pathWarehouses, Action: authz.ActionListWarehouses, Resource: onCluster, Query: pageQuery, Handle: a.listWarehouses},
		{Method: http.MethodPost, Path: pathWarehouses, Action: authz.ActionCreateWarehouse, Resource: onCluster, Change: true, Operation: "CreateWarehouse", Targets: createdWarehouse, Body: true, Handle: a.createWarehouse},
		{Method: http.MethodGet, Path: pathWarehouse, Action: authz.ActionShowWarehouse, Resource: onWarehouse, Handle: a.showWarehouse},
		{Method: http.MethodGet, Path: pathWarehouse + "/status", Action: authz.ActionManageWarehouse, Resource: onWarehouse, Handle: a.showWarehouseStatus},
		{Method: http.MethodPatch, Path: pathWarehouse, Action: authz.ActionManageWarehouse, Resource: onWarehouse, Change: true, Operation: "UpdateWarehouse", Body: true, Handle: a.updateWarehouse},
		{Method: http.MethodDelete, Path: pathWarehouse, Action: authz.ActionManageWarehouse, Resource: onWarehouse, Change: true, Operation: "DeleteWarehouse", Query: []string{generationQuery}, Handle: a.deleteWarehouse},
	}
}

func warehouseNamed(name string) authz.Resource {
	return authz.Resource{Kind: authz.KindWarehouse, Warehouse: name}
}

func (a *api) listWarehouses(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	p.Filter = c.Filtered(ctx, authz.ActionShowWarehouse, warehouseNamed)
	list, err := a.Warehouses.List(ctx, c.Read, p)
	if err != nil {
		return nil, err
	}
	out := WarehouseList{Warehouses: []Warehouse{}, NextPageToken: list.Next}
	for _, wh := range list.Warehouses {
		out.Warehouses = append(out.Warehouses, warehouseOf(wh, c.Sees(ctx, authz.ActionManageWarehouse, warehouseNamed(wh.Name))))
	}
	return serve.JSON(list.Index, out)
}

func (a *api) showWarehouse(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	wh, err := a.Warehouses.Get(ctx, c.Read, c.Param("warehouse"))
	if err != nil {
		return nil, err
	}
	return a.warehouseReply(ctx, wh, c.Sees(ctx, authz.ActionManageWarehouse, warehouseNamed(wh.Name)))
}

// warehouseReply returns one warehouse, with what its clients get.
func (a *api) warehouseReply(ctx context.Context, wh *warehouse.Info, manages bool) (*serve.Reply, error) {
	out := warehouseOf(wh, manages)
	out.ClientAccess, out.ClientAccessNote = a.Warehouses.ClientAccess(ctx, wh)
	return serve.JSON(wh.Index, out)
}

func (a *api) showWarehouseStatus(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	name := c.Param("warehouse")
	counts, err := a.Warehouses.Count(ctx, c.Read, name)
	if err != nil {
		return nil, err
	}
	out := WarehouseStatus{Namespaces: counts[0], Tables: counts[1], Views: counts[2], Problems: map[string]string{}}
	if a.StoreProblems != nil {
		out.Problems = a.StoreProblems(ctx, name)
	}
	return serve.JSON(0, out)
}

func (a *api) createWarehouse(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body CreateWarehouse
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	if body.Name == "" {
		return nil, jsonbody.Fault("name", "is missing")
	}
	if body.Root == "" {
		return nil, jsonbody.Fault("root", "is missing")
	}
	if err := c.AuthorizeNew(ctx, authz.ActionShowWarehouse, warehouseNamed(body.Name)); err != nil {
		return nil, err
	}
	own, err := body.Credentials.parse()
	if err != nil {
		return nil, err
	}
	made, err := a.Warehouses.Create(ctx, c.Change(), warehouse.Create{
		Name: body.Name, Root: body.Root, AllowedRoots: body.AllowedRoots,
		Endpoint: body.Endpoint, Region: body.Region, PathStyle: body.PathStyle, Credentials: own,
		STS: storage.STSConfig{Endpoint: body.STSEndpoint, Role: body.STSRole, ExternalID: body.STSExternalID},
		Clients: warehouse.Clients{
			Delegation: body.Delegation, ShareCredentials: body.ShareCredentials,
			Defaults: body.ClientDefaults, Overrides: body.ClientOverrides, ServerPlanning: body.ServerPlanning,
		},
		MaxFormatVersion: body.MaxFormatVersion,
	})
	if err != nil {
		return nil, err
	}
	return a.warehouseReply(ctx, made, true)
}

func (a *api) updateWarehouse(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body UpdateWarehouse
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	own, err := body.Credentials.parse()
	if err != nil {
		return nil, err
	}
	delay, err := parseSeconds("purge_delay_seconds", body.PurgeDelaySeconds, 0)
	if err != nil {
		return nil, err
	}
	maintenance, err := parseMaintenance(body.Maintenance)
	if err != nil {
		return nil, err
	}
	if err := checkEngine(ctx, c, body.MaintenanceEngine); err != nil {
		return nil, err
	}
	changed, err := a.Warehouses.Update(ctx, c.Change(), warehouse.Update{
		Name: c.Param("warehouse"), Expect: body.ExpectedGeneration, AllowedRoots: body.AllowedRoots,
		Endpoint: body.Endpoint, Region: body.Region, PathStyle: body.PathStyle,
		Credentials: own, NodeCredentials: body.NodeCredentials,
		STSEndpoint: body.STSEndpoint, STSRole: body.STSRole, STSExternalID: body.STSExternalID,
		Delegation: body.Delegation, ShareCredentials: body.ShareCredentials,
		Defaults: body.ClientDefaults, Overrides: body.ClientOverrides, ServerPlanning: body.ServerPlanning,
		ReadOnly: body.ReadOnly, MaxFormatVersion: body.MaxFormatVersion, PurgeDelay: delay, Maintenance: maintenance, MaintenanceEngine: body.MaintenanceEngine,
	})
	if err != nil {
		return nil, err
	}
	return a.warehouseReply(ctx, changed, true)
}

func (a *api) deleteWarehouse(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	generation, err := numberParam(c, generationQuery)
	if err != nil {
		return nil, err
	}
	return serve.NoContent(a.Warehouses.Delete(ctx, c.Change(), c.Param("warehouse"), generation))
}

// parse returns the credentials, or nil if there are none.
func (c *WarehouseCredentials) parse() (*warehouse.Credentials, error) {
	if c == nil {
		return nil, nil
	}
	out := &warehouse.Credentials{
		AccessKeyID: c.AccessKeyID, SecretAccessKey: c.SecretAccessKey, AccountKey: c.AccountKey, SASToken: c.SASToken,
	}
	if key := jsonbody.Present(c.ServiceAccountKey); key != nil {
		if key[0] != '{' {
			return nil, jsonbody.Fault("credentials.service_account_key", "must be an object: the content of the key file")
		}
		out.ServiceAccountKey = string(key)
	}
	return out, nil
}

func warehouseOf(wh *warehouse.Info, manages bool) Warehouse {
	out := Warehouse{
		Name: wh.Name, Root: wh.Root, AllowedRoots: append([]string{}, wh.AllowedRoots...), Generation: wh.Generation,
		FromSettings: wh.FromSettings, Endpoint: optionalText(wh.Endpoint), Region: optionalText(wh.Region), PathStyle: wh.PathStyle, HostStyle: wh.HostStyle,
		STSEndpoint: optionalText(wh.STS.Endpoint), STSRole: optionalText(wh.STS.Role), STSExternalID: optionalText(wh.STS.ExternalID),
		Delegation: cmp.Or(wh.Clients.Delegation, warehouse.DelegateCredentials), ShareCredentials: wh.Clients.ShareCredentials,
		ClientDefaults: map[string]string{}, ClientOverrides: map[string]string{},
		ServerPlanning: wh.Clients.ServerPlanning, ReadOnly: wh.ReadOnly, MaxFormatVersion: wh.MaxFormatVersion,
		PurgeDelaySeconds: int64(wh.PurgeDelay / time.Second), Maintenance: cmp.Or(wh.Maintenance, "off"), MaintenanceEngine: optionalText(wh.MaintenanceEngine),
		OwnCredentials: wh.Credentials != "", CreatedAt: optionalTime(wh.Created), ChangedAt: optionalTime(wh.Changed),
	}
	maps.Copy(out.ClientDefaults, wh.Clients.Defaults)
	maps.Copy(out.ClientOverrides, wh.Clients.Overrides)
	if manages {
		out.Credentials = optionalText(wh.Credentials)
	}
	return out
}
