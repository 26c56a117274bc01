package management

// EffectiveProperties has the properties that the catalog acts on for a table.
type EffectiveProperties struct {
	Properties []EffectiveProperty `json:"properties"`
	Erasure    *Erasure            `json:"erasure,omitempty" doc:"Absent if the table has neither floeberg.erase-within nor had a rewrite."`
	Retention  *Retention          `json:"retention,omitempty" doc:"Absent if the table has no floeberg.retain-rows."`
	Clone      *Clone              `json:"clone,omitempty" doc:"Absent if the table is not a clone."`
	Status     *TableStatus        `json:"status,omitempty" doc:"Only with the parameter status."`
}

// EffectiveProperty is a property of a table after inheritance.
type EffectiveProperty struct {
	Name      string   `json:"name"`
	Value     string   `json:"value"`
	Origin    string   `json:"origin" schema:"enum: [table, namespace, warehouse, default]"`
	Namespace []string `json:"namespace,omitempty" doc:"The namespace that is the origin."`
	Ignored   []string `json:"ignored_namespace,omitempty" doc:"A namespace whose value is not marked as inherited, and has no effect until it is set again."`
	Exemption string   `json:"exemption,omitempty" doc:"Why the value is false although the origin sets it to true."`
}
