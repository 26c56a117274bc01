package management

import "time"

// PersonList is a page of the known users of identity providers.
type PersonList struct {
	People        []Person `json:"people"`
	NextPageToken string   `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// Person is a user as of the last sign-in, or the principal of an API key.
type Person struct {
	ID     string   `json:"id" doc:"The id of the principal."`
	Name   string   `json:"name" doc:"A user's verified name, or else a name for display."`
	Groups []string `json:"groups"`
	Tenant string   `json:"tenant,omitempty"`

	OffboardedAt *time.Time `json:"offboarded_at,omitempty" doc:"When all logins of the user were ended. It is kept for 30 days."`
}

// PersonAccess has the grants, restrictions and credentials of a Person in all warehouses.
type PersonAccess struct {
	Person       Person        `json:"person"`
	Grants       []Grant       `json:"grants" doc:"Also those of the groups."`
	Restrictions []Restriction `json:"restrictions" doc:"The masks and row filters that apply, without their coverage."`
	Partial      bool          `json:"partial" doc:"The caller does not manage all grants, so both lists may lack entries."`
	Keys         []Key         `json:"keys" doc:"The principal's API keys, also ended ones. Empty for a user."`
	LoginsUntil  []time.Time   `json:"logins_until" doc:"The expiry of each of a user's login tokens, sorted."`
}
