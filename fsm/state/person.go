package state

// PersonKey returns the key of a Person record. id is the person's principal id.
func PersonKey(id string) []byte { return appendName([]byte{byte(SpacePerson)}, id) }

// Person returns a person who has signed in.
func (v *View) Person(id string) (rec *Person, ok bool, err error) {
	rec = &Person{}
	_, ok, err = load(v, PersonKey(id), rec)
	return rec, ok, err
}
