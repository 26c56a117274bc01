package state

// LoginCodeKey returns the key of a started login.
func LoginCodeKey(userCode string) []byte { return appendName([]byte{byte(SpaceLoginCode)}, userCode) }

// LoginTokenKey returns the key of the login token with this hash.
func LoginTokenKey(hash []byte) []byte { return append([]byte{byte(SpaceLoginToken)}, hash...) }

// LoginCutoffKey returns the key of a LoginCutoff, which is a record that revokes a person's earlier tokens. The parameter id identifies a
// principal or a verified name.
func LoginCutoffKey(id string) []byte { return appendName([]byte{byte(SpaceLoginCutoff)}, id) }

// LoginCode returns a started login and its revision.
func (v *View) LoginCode(userCode string) (*LoginCode, uint64, bool, error) {
	rec := &LoginCode{}
	rev, ok, err := load(v, LoginCodeKey(userCode), rec)
	return rec, rev, ok, err
}

// LoginToken returns a login token and its revision.
func (v *View) LoginToken(hash []byte) (*LoginToken, uint64, bool, error) {
	rec := &LoginToken{}
	rev, ok, err := load(v, LoginTokenKey(hash), rec)
	return rec, rev, ok, err
}

// LoginCutoff returns the record that revokes a person's earlier tokens, and the record's revision. If there is no such record, it returns an
// empty record and revision 0.
func (v *View) LoginCutoff(id string) (*LoginCutoff, uint64, error) {
	rec := &LoginCutoff{}
	rev, _, err := load(v, LoginCutoffKey(id), rec)
	return rec, rev, err
}
