package warehouses

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/ops/audit"
)

func createdWarehouse(c *serve.Call) []serve.Target {
	return route.Target(audit.Resource{Kind: string(authz.KindWarehouse), Warehouse: c.NameInBody()})
}

func (a *API) listWarehouses(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.WarehouseList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	p.Filter = ledger.FilterFunc(func(name string) bool { return c.Sees(ctx, authz.ActionShowWarehouse, route.OnWarehouseNamed(name)) })
	list, err := a.Warehouses.List(ctx, c.Read, p)
	if err != nil {
		return nil, err
	}
	out := management.WarehouseList{Warehouses: []management.Warehouse{}, NextPageToken: list.Next}
	for _, wh := range list.Warehouses {
		out.Warehouses = append(out.Warehouses, warehouseOf(wh, c.Sees(ctx, authz.ActionManageWarehouse, route.OnWarehouseNamed(wh.Name))))
	}
	return route.JSON(list.Index, out)
}

func (a *API) showWarehouse(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Warehouse], error) {
	wh, err := a.Warehouses.Get(ctx, c.Read, c.Param("warehouse"))
	if err != nil {
		return nil, err
	}
	return a.warehouseReply(ctx, c, wh, c.Sees(ctx, authz.ActionManageWarehouse, route.OnWarehouseNamed(wh.Name)))
}

// warehouseReply returns a reply that describes a warehouse, including how its clients get access to the store.
func (a *API) warehouseReply(ctx context.Context, c *serve.Call, wh *warehouse.Info, manages bool) (*route.Reply[management.Warehouse], error) {
	out := warehouseOf(wh, manages)
	access, note := a.Warehouses.ClientAccess(ctx, wh)
	out.ClientAccess, out.ClientAccessNote = management.ClientAccess(access), note
	out.UndoWindow = a.undoWindow(ctx, c, wh.Name)
	if manages {
		out.StoreWarning = a.Warehouses.StoreWarning(ctx, wh.Name)
	}
	return route.JSON(wh.Index, out)
}

func (a *API) showWarehouseStatus(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.WarehouseStatus], error) {
	name := c.Param("warehouse")
	counts, err := a.Warehouses.Count(ctx, c.Read, name)
	if err != nil {
		return nil, err
	}
	out := management.WarehouseStatus{Namespaces: counts[0], Tables: counts[1], Views: counts[2], Problems: map[string]string{}}
	if a.StoreProblems != nil {
		problems := a.StoreProblems(ctx, name)
		out.Problems, out.Checking, out.Unknown = problems.Failing, problems.Checking, problems.Unknown
	}
	return route.JSON(0, out)
}

func (a *API) createWarehouse(ctx context.Context, c *serve.Call, payload route.Body[management.CreateWarehouse]) (*route.Reply[management.Warehouse], error) {
	var body management.CreateWarehouse
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	if body.Name == "" {
		return nil, jsonbody.Fault("name", "is missing")
	}
	if body.Root == "" {
		return nil, jsonbody.Fault("root", "is missing")
	}
	if err := c.Require(ctx, authz.OpCreate.On(route.OnWarehouseNamed(body.Name))); err != nil {
		return nil, err
	}
	own, err := parseCredentials(body.Credentials)
	if err != nil {
		return nil, err
	}
	delay, err := route.ParseSeconds("purge_delay_seconds", body.PurgeDelaySeconds, 0)
	if err != nil {
		return nil, err
	}
	maintenance, err := parseMaintenance(cmp.Or(body.Maintenance, new(management.DefaultMaintenance)))
	if err != nil {
		return nil, err
	}
	made, err := a.Warehouses.Create(ctx, c.Change(), warehouse.Create{
		Name: body.Name, Root: body.Root, AllowedRoots: body.AllowedRoots,
		Endpoint: body.Endpoint, Region: body.Region, PathStyle: body.PathStyle, Credentials: own,
		STS: storage.STSConfig{Endpoint: body.STSEndpoint, Role: body.STSRole, ExternalID: body.STSExternalID},
		Clients: warehouse.Clients{
			Delegation: warehouse.Delegation(body.Delegation), ShareCredentials: body.ShareCredentials,
			Defaults: body.ClientDefaults, Overrides: body.ClientOverrides, ServerPlanning: body.ServerPlanning,
		},
		MaxFormatVersion: body.MaxFormatVersion, PurgeDelay: delay, Maintenance: *maintenance, Properties: body.Properties,
	})
	if err != nil {
		return nil, err
	}
	return a.warehouseReply(ctx, c, made, true)
}

func (a *API) updateWarehouse(ctx context.Context, c *serve.Call, payload route.Body[management.UpdateWarehouse]) (*route.Reply[management.Warehouse], error) {
	var body management.UpdateWarehouse
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	own, err := parseCredentials(body.Credentials)
	if err != nil {
		return nil, err
	}
	delay, err := route.ParseSeconds("purge_delay_seconds", body.PurgeDelaySeconds, 0)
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
		Delegation: (*warehouse.Delegation)(body.Delegation), ShareCredentials: body.ShareCredentials,
		Defaults: body.ClientDefaults, Overrides: body.ClientOverrides, ServerPlanning: body.ServerPlanning,
		ReadOnly: body.ReadOnly, MaxFormatVersion: body.MaxFormatVersion, PurgeDelay: delay, Maintenance: maintenance, MaintenanceEngine: body.MaintenanceEngine,
		Properties: body.Properties, RemoveProperties: body.RemoveProperties,
	})
	if err != nil {
		return nil, err
	}
	return a.warehouseReply(ctx, c, changed, true)
}

func (a *API) deleteWarehouse(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.None], error) {
	generation, err := route.NumberParam(c, "expected_generation")
	if err != nil {
		return nil, err
	}
	return route.NoContent(a.Warehouses.Delete(ctx, c.Change(), c.Param("warehouse"), generation))
}

// parseCredentials returns the credentials, or nil if there are none.
func parseCredentials(c *management.WarehouseCredentials) (*warehouse.Credentials, error) {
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

func warehouseOf(wh *warehouse.Info, manages bool) management.Warehouse {
	out := management.Warehouse{
		Name: wh.Name, Root: wh.Root, AllowedRoots: append([]string{}, wh.AllowedRoots...), Generation: wh.Generation,
		FromSettings: wh.FromSettings, Endpoint: route.OptionalText(wh.Endpoint), Region: route.OptionalText(wh.Region), PathStyle: wh.PathStyle, HostStyle: wh.HostStyle,
		STSEndpoint: route.OptionalText(wh.STS.Endpoint), STSRole: route.OptionalText(wh.STS.Role), STSExternalID: route.OptionalText(wh.STS.ExternalID),
		Delegation: cmp.Or(management.Delegation(wh.Clients.Delegation), management.DelegateCredentials), ShareCredentials: wh.Clients.ShareCredentials,
		ClientDefaults: map[string]string{}, ClientOverrides: map[string]string{}, Properties: map[string]string{},
		ServerPlanning: wh.Clients.ServerPlanning, ReadOnly: wh.ReadOnly, MaxFormatVersion: wh.MaxFormatVersion,
		PurgeDelaySeconds: int64(wh.PurgeDelay / time.Second), Maintenance: cmp.Or(wh.Maintenance, "off"), MaintenanceEngine: route.OptionalText(wh.MaintenanceEngine),
		OwnCredentials: wh.Credentials != "", CreatedAt: route.OptionalTime(wh.Created), ChangedAt: route.OptionalTime(wh.Changed),
	}
	maps.Copy(out.ClientDefaults, wh.Clients.Defaults)
	maps.Copy(out.ClientOverrides, wh.Clients.Overrides)
	maps.Copy(out.Properties, wh.Properties)
	if manages {
		out.Credentials = route.OptionalText(wh.Credentials)
	}
	return out
}
