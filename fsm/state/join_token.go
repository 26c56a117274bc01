package state

// JoinTokenKey returns the key of a join token.
func JoinTokenKey(id string) []byte { return appendName([]byte{byte(SpaceJoinToken)}, id) }
