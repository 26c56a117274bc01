package ui

import (
	"net/url"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

// keysPerAccessPage is small, because each key costs a request to the API for each use.
const keysPerAccessPage = "12"

// use is something that can be done to a table or view, with the right that it needs.
type use struct {
	name   string
	action authz.Action
}

func usesOf(kind client.Kind) []use {
	k, write := kinds[kind], authz.ActionCommitTable
	if kind == client.KindView {
		write = authz.ActionReplaceView
	}
	return []use{{"Read", k.load}, {"Write", write}, {"Label", k.label}, {"Rename", k.rename}, {"Drop", k.drop}}
}

// keyAccess has the decision about each use for an API key.
type keyAccess struct {
	management.Key
	decisions []management.PolicyExplanation
}

// mayListAccess reports whether the user may know the rights of others at a place.
func (r *request) mayListAccess(at place) bool {
	return r.may(authz.ActionListKeys) && r.mayAt(authz.ActionShowPolicies, place{warehouse: at.warehouse})
}

// accessOfKeys returns the rights of a page of the keys that work, and the token of the next page.
func (r *request) accessOfKeys(at place) (all []keyAccess, next string, err error) {
	list := &management.KeyList{}
	if err := r.api.Get(r.Context(), keysAPI, url.Values{"page_size": {keysPerAccessPage}, "page_token": {r.FormValue("page")}}, list); err != nil {
		return nil, "", err
	}
	namespace, name := at.name.Split()
	resource := management.PolicyResource{Type: string(authz.KindTable), Warehouse: at.warehouse, Name: name}
	if r.kind() == client.KindView {
		resource.Type = string(authz.KindView)
	}
	for i := range namespace {
		resource.Namespace = append(resource.Namespace, &namespace[i])
	}
	explain := policiesAPI + "/explain?" + url.Values{"warehouse": {at.warehouse}}.Encode()
	for i := range list.Keys {
		if !works(&list.Keys[i]) {
			continue
		}
		one := keyAccess{Key: list.Keys[i]}
		for _, u := range usesOf(r.kind()) {
			var decision management.PolicyExplanation
			question := management.ExplainPolicies{Principal: management.PolicyPrincipal{ID: one.Principal}, Action: string(u.action), Resource: resource}
			err := r.api.Post(r.Context(), explain, question, &decision)
			if kind := kinds[r.kind()]; err == nil && decision.Allowed && u.action == kind.rename {
				var create management.PolicyExplanation
				question.Action, question.Resource.Type, question.Resource.Name = string(kind.create), string(authz.KindNamespace), ""
				if err = r.api.Post(r.Context(), explain, question, &create); !create.Allowed {
					decision = create
				}
			}
			if err != nil {
				return nil, "", err
			}
			one.decisions = append(one.decisions, decision)
		}
		all = append(all, one)
	}
	return all, list.NextPageToken, nil
}

// accessColumns returns the heads of the list of keys.
func accessColumns(kind client.Kind) []string {
	columns := []string{"Key"}
	for _, u := range usesOf(kind) {
		columns = append(columns, u.name)
	}
	return columns
}
