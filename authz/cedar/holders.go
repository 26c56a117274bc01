package cedar

import "github.com/floeberg/floeberg/authz"

// Holders returns the groups and users that the policies name, as authz.Principal.Holders writes them. It may repeat one.
func (s *Set) Holders() (holders []string) {
	for _, p := range s.policies {
		for _, uid := range entitiesIn(p.syntaxTree()) {
			switch uid.Type {
			case typeGroup:
				holders = append(holders, authz.HolderGroup+string(uid.ID))
			case typeUser:
				holders = append(holders, authz.HolderUser+string(uid.ID))
			}
		}
	}
	return holders
}
