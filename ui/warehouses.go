package ui

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/timetext"
)

const (
	warehousesPath   = "/ui/warehouses"
	warehousePath    = "/ui/warehouses/settings"
	newWarehousePath = "/ui/warehouses/new"
	// defaultDelegation is the name of the empty management.Delegation.
	defaultDelegation = "vended-credentials"
	secretAgain       = "Enter it again: the console never sends a secret back."
)

func warehouseLink(name string) string {
	return warehousePath + "?" + url.Values{"name": {name}}.Encode()
}

var warehouseColumns = sortable[management.Warehouse]{texts: map[string]func(*management.Warehouse) string{
	"Name":     func(w *management.Warehouse) string { return w.Name },
	"Location": func(w *management.Warehouse) string { return w.Root },
}}

func (c *console) warehouses(r *request) (_ templ.Component, err error) {
	list := &management.WarehouseList{}
	list.Warehouses, list.NextPageToken, err = warehouseColumns.page(r, r.FormValue("page"), pageSize, func(ctx context.Context, token string, size int) ([]management.Warehouse, string, error) {
		page, err := client.Call(ctx, r.api, management.OpListWarehouses.With(pageQuery(token, size)))
		if err != nil {
			return nil, "", err
		}
		return page.Warehouses, page.NextPageToken, nil
	})
	return warehousesPage(r, list), err
}

// warehouse shows a warehouse's page, and handles the page's form for changing the warehouse.
func (c *console) warehouse(r *request) (templ.Component, error) {
	name, refusal := r.FormValue("name"), ""
	if name == "" {
		return nil, errNoPage
	}
	w, err := client.Call(r.Context(), r.api, management.OpShowWarehouse.In(name))
	if err != nil {
		return nil, err
	}
	if r.Method == http.MethodPost {
		done, err := r.changeWarehouse(w)
		if err == nil {
			return nil, redirect(warehouseLink(name) + "&done=" + done)
		}
		if refusal, err = refused(err); err != nil {
			return nil, err
		}
	}
	if !r.mayAt(authz.ActionManageWarehouse, place{warehouse: name}) {
		return warehousePage(r, w, nil, refusal), nil
	}
	status, err := client.Call(r.Context(), r.api, management.OpShowWarehouseStatus.In(name))
	return warehousePage(r, w, status, refusal), err
}

func isLineEnd(c rune) bool { return c == '\n' || c == '\r' }

// warehouseSetting is a field of the form on a warehouse's page.
type warehouseSetting struct {
	name, label string
	// stored is the warehouse's setting, as a browser would submit it.
	stored string
}

func warehouseSettings(w *management.Warehouse) []warehouseSetting {
	return []warehouseSetting{
		{"read_only", "Read only", checkboxValue(w.ReadOnly)},
		{"planning", "Server planning", checkboxValue(w.ServerPlanning)},
		{"delegation", "Access to files", strings.TrimPrefix(string(w.Delegation), defaultDelegation)},
		{"purge_delay", "Purge delay", purgeDelayValue(w)},
		{"allowed", "Additional locations", strings.Join(w.AllowedRoots, "\n")},
	}
}

// changeWarehouse saves the settings that the user has changed, so that it undoes no change by somebody else. It returns the URL parameter "done".
func (r *request) changeWarehouse(w *management.Warehouse) (done string, err error) {
	body, done := management.UpdateWarehouse{ExpectedGeneration: &w.Generation}, "unchanged"
	var problems []error
	for _, setting := range warehouseSettings(w) {
		edited, err := r.edited(setting.name, setting.label, setting.stored)
		if edited && err == nil {
			done, err = "yes", r.addSetting(&body, setting.name)
		}
		problems = append(problems, err)
	}
	if err := errors.Join(problems...); err != nil || done == "unchanged" {
		return done, err
	}
	_, err = client.Send(r.Context(), r.api, management.OpUpdateWarehouse.In(w.Name), body)
	return done, err
}

// addSetting copies a submitted field into the request.
func (r *request) addSetting(body *management.UpdateWarehouse, name string) (err error) {
	switch value := r.PostFormValue(name); name {
	case "read_only":
		body.ReadOnly = new(value != "")
	case "planning":
		body.ServerPlanning = new(value != "")
	case "delegation":
		body.Delegation = new(management.Delegation(value))
	case "purge_delay":
		body.PurgeDelaySeconds, err = r.purgeDelay()
	case "allowed":
		body.AllowedRoots = new(strings.FieldsFunc(value, isLineEnd))
	}
	return err
}

// purgeDelayValue returns the value of the field for the purge delay.
func purgeDelayValue(w *management.Warehouse) string {
	return timetext.FormatDuration(time.Duration(w.PurgeDelaySeconds) * time.Second)
}

// purgeDelay parses the form field for the purge delay, and returns seconds. It returns nil if the field is empty.
func (r *request) purgeDelay() (*jsonbody.Integer, error) {
	text := strings.TrimSpace(r.PostFormValue("purge_delay"))
	if text == "" {
		return nil, nil
	}
	delay, err := timetext.ParseDuration(text)
	if err != nil {
		return nil, fmt.Errorf("purge delay: %w", err)
	}
	return new(jsonbody.Integer(delay / time.Second)), nil
}

// secretHint returns a hint for a form that the API has refused. The hint explains why the secret that the user entered is now missing.
func (r *request) secretHint() string {
	if r.PostFormValue(secretField) == "" {
		return ""
	}
	return secretAgain
}

// undoWindowText returns the API's description of the undo window, with the page's name for the purge delay.
func undoWindowText(w *management.Warehouse) string {
	return orElse(strings.ReplaceAll(w.UndoWindow, "--purge-delay", "purge delay"), "unknown")
}

func propertiesText(w *management.Warehouse) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(w.Properties)) {
		pairs = append(pairs, name+"="+w.Properties[name])
	}
	return strings.Join(pairs, ", ")
}

func (c *console) newWarehouse(r *request) (templ.Component, error) {
	if r.Method == http.MethodGet {
		return newWarehousePage(r, ""), nil
	}
	value := func(name string) string { return strings.TrimSpace(r.PostFormValue(name)) }
	body := management.CreateWarehouse{
		Name: value("name"), Root: value("root"), Region: value("region"), Endpoint: value("endpoint"),
	}
	if body.Name == "" || body.Root == "" {
		return newWarehousePage(r, "Enter a name and a location."), nil
	}
	if value("maintenance") != "" {
		body.Maintenance = new("all")
	}
	if value("path_style") != "" {
		body.PathStyle = new(true)
	}
	if id, secret := value("access_key_id"), value(secretField); id != "" || secret != "" {
		body.Credentials = &management.WarehouseCredentials{AccessKeyID: id, SecretAccessKey: secret}
	}
	if value("sts") != "" {
		body.STSRole = value("sts_role")
		// Use the store's endpoint as the STS endpoint only if the warehouse has an access key and no role. With a role, the STS endpoint is
		// implied. Without an access key, the warehouse uses the nodes' STS.
		if body.STSRole == "" && body.Credentials != nil {
			if body.STSEndpoint = body.Endpoint; body.Endpoint == "" {
				return newWarehousePage(r, "Vended credentials need an STS role on AWS, or the endpoint of another store. Enter one, or clear Vended credentials."), nil
			}
		}
	}
	var err error
	if body.PurgeDelaySeconds, err = r.purgeDelay(); err == nil {
		_, err = client.Send(r.Context(), r.api, management.OpCreateWarehouse, body)
	}
	if err != nil {
		text, err := refused(err)
		return newWarehousePage(r, text), err
	}
	return nil, redirect(warehouseLink(body.Name))
}
