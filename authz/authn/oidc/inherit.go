package oidc

// InheritKeys copies the cached keys of the issuers that both trust, with their age and the last error.
// So new settings lose no keys during an outage of an issuer. Call it before t is used.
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
