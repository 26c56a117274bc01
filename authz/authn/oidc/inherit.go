package oidc

// InheritKeys copies the cached keys of each issuer that both t and previous trust, along with the keys' age and the last error. So a
// change of settings loses no keys, even while an issuer is down. Call InheritKeys before t is used.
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
