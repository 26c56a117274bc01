package ui

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/warehouse"
)

const (
	warehousesPath   = "/ui/warehouses"
	warehousePath    = "/ui/warehouses/settings"
	newWarehousePath = "/ui/warehouses/new"
	warehousesAPI    = "/management/v1/warehouses"
)

func warehouseLink(name string) string {
	return warehousePath + "?" + url.Values{"name": {name}}.Encode()
}

func (c *console) warehouses(r *request) (templ.Component, error) {
	list := &management.WarehouseList{}
	err := r.api.Get(r.Context(), warehousesAPI, url.Values{"page_size": {"50"}, "page_token": {r.FormValue("page")}}, list)
	return warehousesPage(r, list), err
}

// warehouse shows a warehouse, and changes it by the form below.
func (c *console) warehouse(r *request) (templ.Component, error) {
	name, refusal := r.FormValue("name"), ""
	path := warehousesAPI + "/" + client.Segment(name)
	if name == "" {
		return nil, errNoPage
	}
	if r.Method == http.MethodPost {
		err := r.api.Patch(r.Context(), path, changedWarehouse(r), nil)
		if err == nil {
			return nil, redirect(warehouseLink(name) + "&done=yes")
		}
		if refusal, err = refused(err); err != nil {
			return nil, err
		}
	}
	w, status := &management.Warehouse{}, &management.WarehouseStatus{}
	if err := r.api.Get(r.Context(), path, nil, w); err != nil {
		return nil, err
	}
	if !r.mayAt(authz.ActionManageWarehouse, place{warehouse: name}) {
		return warehousePage(r, w, nil, refusal), nil
	}
	err := r.api.Get(r.Context(), path+"/status", nil, status)
	return warehousePage(r, w, status, refusal), err
}

func isLineEnd(c rune) bool { return c == '\n' || c == '\r' }

// changedWarehouse returns the request for the form of a warehouse's page.
func changedWarehouse(r *request) management.UpdateWarehouse {
	allowed, readOnly, planning := strings.FieldsFunc(r.PostFormValue("allowed"), isLineEnd), r.PostFormValue("read_only") != "", r.PostFormValue("planning") != ""
	delegation := warehouse.Delegation(r.PostFormValue("delegation"))
	body := management.UpdateWarehouse{AllowedRoots: &allowed, ReadOnly: &readOnly, ServerPlanning: &planning, Delegation: &delegation}
	// Changes that others made since the page was opened must not be undone.
	if generation, err := strconv.ParseUint(r.PostFormValue("generation"), 10, 64); err == nil {
		body.ExpectedGeneration = &generation
	}
	return body
}

func (c *console) newWarehouse(r *request) (templ.Component, error) {
	if r.Method == http.MethodGet {
		return newWarehousePage(r, ""), nil
	}
	value := func(name string) string { return strings.TrimSpace(r.PostFormValue(name)) }
	body := management.CreateWarehouse{
		Name: value("name"), Root: value("root"), Region: value("region"), Endpoint: value("endpoint"),
	}
	if value("path_style") != "" {
		body.PathStyle = new(true)
	}
	if id, secret := value("access_key_id"), value("secret_access_key"); id != "" || secret != "" {
		body.Credentials = &management.WarehouseCredentials{AccessKeyID: id, SecretAccessKey: secret}
	}
	if err := r.api.Post(r.Context(), warehousesAPI, body, nil); err != nil {
		text, err := refused(err)
		return newWarehousePage(r, text), err
	}
	return nil, redirect(warehouseLink(body.Name))
}
