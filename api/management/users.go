package management

// UserList has the verified names of the users who have signed in at an identity provider.
type UserList struct {
	Users []GrantHolder `json:"users"`
}
