package management

import (
	"encoding/json"
	"net/http"
)

// The operations on the profiles of a node.
var (
	OpListProfiles = declare[None, json.RawMessage](Declaration{
		ID: "listProfiles", Tag: "node", Method: http.MethodGet, Path: "/debug/pprof/", Permission: "ManageCluster",
		Summary:     "List the profiles of this node",
		Description: "For administrators, as all paths below it.",
		Returns:     "The profiles.",
	})

	OpShowProfile = declare[None, []byte](Declaration{
		ID: "showProfile", Tag: "node", Method: http.MethodGet, Path: "/debug/pprof/{profile}", Permission: "ManageCluster",
		Summary:     "Record or read a profile of this node",
		Description: "\"profile\" records CPU usage, and \"trace\" an execution trace. The others show the current state.",
		Query: []Parameter{
			{Name: "seconds", Schema: "type: integer, minimum: 1, maximum: 240", Description: "How long to record. Default 30 for profile, 1 for trace."},
			{Name: "debug", Schema: "type: integer, minimum: 0", Description: "1 or 2 returns text instead of the format of `go tool pprof`."},
		},
		Returns: "The profile.",
	})
)
