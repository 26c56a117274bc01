package oidc

// InheritKeys copies the cached keys from previous, with their age and the last error, for each issuer that t also trusts. A change of
// settings thus loses no keys while an issuer is down. Call it before t is used.
func (t *Tokens) InheritKeys(previous *Tokens) {
	for name, issuer := range t.issuers {
		if known, ok := previous.issuers[name]; ok {
			issuer.keys.inherit(known.keys)
		}
	}
}

func (k *keySet) inherit(previous *keySet) {
	previous.mu.Lock()
	defer previous.mu.Unlock()
	k.keys = previous.keys
	k.got = previous.got
	k.tried = previous.tried
	k.outage = previous.outage
}
