package management

import (
	"time"
)

// Grant gives a holder an access level (read, write or own) on a name and on everything below that name.
type Grant struct {
	Level     string      `json:"level" schema:"enum: [read, write, own]"`
	Holder    GrantHolder `json:"holder"`
	On        GrantPlace  `json:"on"`
	Tenant    string      `json:"tenant,omitempty" doc:"Only the members of the group in this tenant have the grant, because a member of the tenant gave it."`
	Missing   bool        `json:"missing" doc:"Nothing that the caller may see has this name now. The grant applies to the next object of that name."`
	Ended     bool        `json:"ended,omitempty" doc:"The holder is an API key that has expired or was revoked. A new key of that name does not have the grant."`
	CreatedAt time.Time   `json:"created_at"`
	By        Author      `json:"by"`
}

// GrantList is a page of grants.
type GrantList struct {
	Grants        []Grant  `json:"grants"`
	OnlyOwn       bool     `json:"only_own" doc:"The caller lacks the permission ShowGrants on the name, so the list has only its own grants and those of its groups."`
	Warnings      []string `json:"warnings"`
	NextPageToken string   `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// RenamePreview describes the effect of a rename on grants, masks and filters.
type RenamePreview struct {
	Warnings []string `json:"warnings" doc:"Empty if nothing changes, or if the caller may not make this rename."`
	Lifted   []string `json:"lifted,omitempty" doc:"The warnings about masks, filters and policies that end. The rename fails unless the caller may drop these."`
}
