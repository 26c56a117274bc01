package authz

// LabelEffect is how a label of a table or view changes the access to that object. The effects of several policies are combined with "|".
type LabelEffect uint8

// The effects of a label.
const (
	// LabelUnused means that no condition depends on the label.
	LabelUnused LabelEffect = 0
	// LabelOpens means that the label can only give access.
	LabelOpens LabelEffect = 1
	// LabelCloses means that the label can only remove access.
	LabelCloses LabelEffect = 2
	// LabelAmbiguous means that the label might do either.
	LabelAmbiguous = LabelOpens | LabelCloses
)

// LabelUse is how the policies that apply in a warehouse depend on labels.
type LabelUse struct {
	// Any is true if a condition or a mask uses labels.
	Any bool
	// Tested has each label that a policy might depend on, as KEY or KEY=VALUE. It may also have strings that are not labels.
	Tested map[string]bool
	// Effects has the effect of each KEY or KEY=VALUE that a condition tests for presence.
	Effects map[string]LabelEffect
	// Opaque is true if a condition uses labels in any other way, such as isEmpty. It may then depend on every label.
	Opaque bool
}

// EffectOf returns the effect of a label of a table or view. It does not apply to column labels, which can only cause masks.
func (u LabelUse) EffectOf(key, value string) LabelEffect {
	if u.Opaque {
		return LabelAmbiguous
	}
	return u.Effects[key] | u.Effects[key+"="+value]
}
