package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/ops/audit"
)

// namedTypes returns the types whose schemas have a name: the bodies of operations, and some of their parts. Other
// types are described in place. Generated clients use the names, so they must not change.
func namedTypes() map[string]reflect.Type {
	types := map[string]reflect.Type{}
	for _, value := range []any{
		management.AuditHeads{}, management.AuditVerification{}, management.Author{}, management.BackupOperations{}, management.Caller{},
		management.Change{}, management.ChangeLabels{}, management.ChangeList{}, management.ClusterStatus{}, management.ClusterTime{}, management.ClusterVerification{},
		management.Connection{}, management.ConsideredPolicy{}, management.CreateKey{}, management.CreateWarehouse{}, management.Dropped{}, management.DroppedList{},
		management.ExplainPolicies{}, management.FinishedUpgrade{}, management.KeptCluster{}, management.ActivatedCluster{}, management.Folders{}, management.ForgetHistory{}, management.History{},
		management.Key{}, management.KeyringChange{}, management.KeyringState{}, management.Labels{}, management.LogLevelChange{},
		management.LogLevelState{}, management.MaintainTable{}, management.Maintenance{}, management.MaintenanceResult{},
		management.MaintenanceRun{}, management.Member{}, management.MembershipChange{}, management.NewKey{}, management.OverviewList{},
		management.PolicyChange{}, management.PolicyDiff{}, management.PolicyExplanation{}, management.PolicyHistory{},
		management.PolicyProblem{}, management.PolicyRef{}, management.PolicyRestriction{}, management.PolicySets{}, management.PolicyTrial{},
		management.PolicyVerdict{}, management.PolicyVersion{}, management.PurgeNow{}, management.PutPolicies{}, management.Report{},
		management.EffectiveProperties{}, management.Reports{}, management.Restore{}, management.RestoreRequest{}, management.RollbackPolicies{}, management.RotateKey{},
		management.SearchResult{}, management.SecretRotation{}, management.SecretStatus{}, management.SetHistory{}, management.SetMaintenance{}, management.TimeChange{},
		management.SupportBundle{}, management.TableRows{}, management.Task{}, management.Traffic{}, management.TryPolicies{}, management.UndoPreview{},
		management.UndoRequest{}, management.UndoResult{}, management.UndoStep{}, management.Undrop{}, management.UpdateKey{}, management.UpdatedKey{}, management.UpdateWarehouse{},
		management.ValidatePolicies{}, management.Verification{}, management.Warehouse{}, management.WarehouseCredentials{},
		management.WarehouseStatus{},
		management.ChangeRestriction{}, management.Restriction{}, management.RestrictionChange{}, management.RestrictionList{}, management.NameSample{},
		management.AdoptTable{}, management.Adoption{}, management.Forecast{}, management.MeasureUsage{}, management.TableForecast{},
		management.Usage{}, management.UsageEntry{}, management.UnownedFiles{}, management.UnownedPrefix{}, management.Reclaimable{}, management.ReclaimableList{}, management.ReclaimableTotal{},
		management.ChangeGrant{}, management.Grant{}, management.GrantChange{}, management.GrantHolder{}, management.GrantList{}, management.GrantPlace{},
		management.RenamePreview{}, management.RevokeAll{}, management.Revocation{}, management.UserList{}, management.HolderAccess{}, management.AccessList{},
		management.CreateJoinToken{}, management.JoinToken{}, management.JoinTokenList{}, management.NewJoinToken{}, management.PendingLogin{}, management.LoginToken{},
		management.AddFolders{}, management.OutsideFolder{}, management.RegisterPreview{}, management.RegisterTable{}, management.ImportState{}, management.SnapshotList{},
	} {
		types[reflect.TypeOf(value).Name()] = reflect.TypeOf(value)
	}
	for name, value := range (object{
		"AuditRecord": management.AuditRecord{}, "AuditRecords": management.AuditList{}, "AuditResource": audit.Resource{},
		"Backup": management.Backup{}, "BackupOperation": management.BackupOperation{}, "Backups": management.BackupList{},
		"Join": management.JoinRequest{}, "Keys": management.KeyList{}, "Members": management.MemberList{}, "Tasks": management.TaskList{},
		"Transfer": management.TransferRequest{}, "Warehouses": management.WarehouseList{},
	}) {
		types[name] = reflect.TypeOf(value)
	}
	return types
}

// direction is the way of a body. Requests may have unknown fields, and null for any pointer.
type direction bool

const inRequest, inAnswer direction = true, false

// schemas derives JSON schemas from Go types. DESIGN.md lists the rules and the tags of fields.
type schemas struct {
	types map[string]reflect.Type
	// named has the schemas that were referred to.
	named object
	// err is the first error.
	err error
}

func newSchemas() *schemas { return &schemas{types: namedTypes(), named: object{}} }

// refer returns a reference to a named schema. If the name has no type, openapi.yaml must have the schema.
func (s *schemas) refer(name string, dir direction) object {
	if t, ok := s.types[name]; ok && s.named[name] == nil {
		s.named[name] = object{} // a type may contain itself
		s.named[name] = s.ofStruct(t, dir)
	}
	return ref("schemas", name)
}

func (s *schemas) ofType(t reflect.Type, dir direction) object {
	switch t {
	case reflect.TypeFor[time.Time]():
		return object{"type": "string", "format": "date-time"}
	case reflect.TypeFor[json.RawMessage]():
		return object{"type": "object"}
	case reflect.TypeFor[[]byte]():
		return object{"type": "string", "contentEncoding": "base64"}
	}
	switch t.Kind() {
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.String:
		return object{"type": "string"}
	case reflect.Int, reflect.Int32, reflect.Int64:
		return object{"type": "integer"}
	case reflect.Uint32, reflect.Uint64:
		return object{"type": "integer", "minimum": 0}
	case reflect.Float64:
		return object{"type": "number"}
	case reflect.Pointer:
		return s.ofType(t.Elem(), dir)
	case reflect.Slice:
		return object{"type": "array", "items": s.ofType(t.Elem(), dir)}
	case reflect.Map:
		return object{"type": "object", "additionalProperties": s.ofType(t.Elem(), dir)}
	case reflect.Struct:
		for name, named := range s.types {
			if named == t {
				return s.refer(name, dir)
			}
		}
		return s.ofStruct(t, dir)
	}
	s.err = cmp.Or(s.err, fmt.Errorf("api: the type %s has no schema", t))
	return object{}
}

func (s *schemas) ofStruct(t reflect.Type, dir direction) object {
	properties, required := object{}, []string{}
	for _, f := range reflect.VisibleFields(t) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous || !f.IsExported() || name == "-" {
			continue
		}
		name = cmp.Or(name, f.Name)
		omitted := strings.Contains(options, "omit")
		if boolTag(f, "required", !omitted) {
			required = append(required, name)
		}
		schema := s.ofType(f.Type, dir)
		if shared := f.Tag.Get("ref"); shared != "" {
			schema = ref("schemas", shared)
		}
		var keywords object
		if err := yaml.Unmarshal([]byte("{"+f.Tag.Get("schema")+"}"), &keywords); err != nil {
			s.err = cmp.Or(s.err, fmt.Errorf("api: the tag schema of %s.%s: %w", t, f.Name, err))
		}
		schema = merge(schema, keywords)
		if boolTag(f, "nullable", f.Type.Kind() == reflect.Pointer && (dir == inRequest || !omitted)) {
			schema = orNull(schema)
		}
		if doc := f.Tag.Get("doc"); doc != "" {
			schema["description"] = doc
		}
		properties[name] = schema
	}
	out := object{"type": "object", "properties": properties}
	if len(required) > 0 {
		out["required"] = required
	}
	if dir == inAnswer {
		out["additionalProperties"] = false
	}
	return out
}

// boolTag returns the value of a tag, or usual if the field lacks the tag.
func boolTag(f reflect.StructField, tag string, usual bool) bool {
	if value, ok := f.Tag.Lookup(tag); ok {
		return value == "true"
	}
	return usual
}

// orNull returns a schema that also allows null.
func orNull(schema object) object {
	if schema["$ref"] != nil || schema["enum"] != nil {
		return object{"anyOf": []object{schema, {"type": "null"}}}
	}
	types, several := schema["type"].([]any)
	if !several {
		types = []any{schema["type"]}
	}
	return merge(schema, object{"type": append(types, "null")})
}
