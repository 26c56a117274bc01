package authz

// LabelUse is how the policies that apply in a warehouse depend on labels.
type LabelUse struct {
	// Any is true if a condition or a mask uses labels.
	Any bool
	// CanPermit is true if adding a label to an object can give a principal access to that object.
	CanPermit bool
	// Tested has each label that a policy might depend on, as KEY or KEY=VALUE. It may also have strings that are not labels.
	Tested map[string]bool
}
