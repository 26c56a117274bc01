package management

import "net/http"

const changesConfig = "Each member that responds checks the new settings, and one refusal refuses them. After the response, the nodes apply them one\n" +
	"after the other, or take them back. Only members of the group admin without a tenant may change them.\n"

// The operations on the settings that all nodes share.
var (
	OpShowConfig = declare[None, ConfigState](Declaration{
		ID: "showConfig", Tag: "cluster", Method: http.MethodGet, Path: pathCluster + "/config", Permission: "ManageCluster",
		Summary: "Show the settings of each node, with their origins",
		Returns: "The settings, without secrets.",
	})

	OpChangeConfig = declare[ConfigChange, ConfigChanged](Declaration{
		ID: "changeConfig", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/config", Permission: "ManageCluster", Change: "ChangeConfig",
		Summary: "Change cluster settings", Description: changesConfig,
		Returns: "The change is stored.", Errors: map[int]string{409: "configRefused"},
	})

	OpListConfigVersions = declare[None, ConfigHistory](Declaration{
		ID: "listConfigVersions", Tag: "cluster", Method: http.MethodGet, Path: pathCluster + "/config/history", Permission: "ManageCluster",
		Summary: "List the versions of the cluster settings",
		Returns: "The last 50 versions, without secrets.",
	})

	OpRollbackConfig = declare[ConfigRollback, ConfigChanged](Declaration{
		ID: "rollbackConfig", Tag: "cluster", Method: http.MethodPost, Path: pathCluster + "/config/rollback", Permission: "ManageCluster", Change: "RollbackConfig",
		Summary: "Return to the values of an earlier version of the cluster settings", Description: changesConfig,
		Returns: "The change is stored, as a new version.", Errors: map[int]string{404: "notFound", 409: "configRefused"},
	})
)
