package config

import (
	"time"

	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/warehouse/defaults"
)

// storeSettings are the settings of the default warehouse and of object stores.
func storeSettings() []Setting {
	return []Setting{
		{
			Name: "warehouse", Note: "file://<data-dir>/warehouse", Usage: "root of the default warehouse: a directory, s3://, gs:// or abfss://; a change has no effect once the first table is created",
			parse: parseURL(func(c *Config) *string { return &c.Warehouse }, location),
		},
		{
			Name: "warehouse-name", Default: "default", Usage: "name of the default warehouse; only a new cluster reads it", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.WarehouseName }, CheckWarehouseName),
		},
		{
			Name: "warehouse-purge-delay", Default: timetext.FormatDuration(defaults.PurgeDelay),
			Usage: "soft delete: how long a drop with purge can be undone in the default warehouse; only a new cluster reads it",
			parse: parseDuration(func(c *Config) *time.Duration { return &c.WarehousePurgeDelay }, 0, 100*365*24*time.Hour),
		},
		{
			Name: "warehouse-maintenance", Default: defaults.Maintenance,
			Usage: "scheduled maintenance of the default warehouse: all, off, or some of compact, manifests, expire and orphans, comma-separated; only a new cluster reads it",
			parse: func(c *Config, value string) error {
				parts, err := worker.ParseParts(value)
				if c.WarehouseMaintenance = ""; len(parts) > 0 {
					c.WarehouseMaintenance = worker.FormatParts(parts)
				}
				return err
			},
		},
		{
			Name: "warehouse-client-endpoint", Note: "--s3-endpoint",
			Usage: "URL at which clients reach the S3 store of the default warehouse; {host} is the host at which each reaches the catalog; " +
				"only a new cluster reads it",
			parse: parseText(func(c *Config) *string { return &c.WarehouseClientEndpoint }, clientEndpoint),
		},
		{
			Name: "s3-endpoint", Cluster: true, Note: "AWS", Usage: "URL of the S3 store", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.S3.Endpoint }, httpURL),
		},
		{
			Name: "s3-ca", Cluster: true, Usage: "file with the private CA of S3 stores and their STS, trusted in addition to the system's CAs", File: true,
			parse: parsePath(func(c *Config) *string { return &c.S3CA }),
		},
		{
			Name: "s3-region", Cluster: true, Note: "AWS chain", Usage: "region of the S3 store", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.S3.Region }, oneWord, usertext.Lookalike),
		},
		{
			Name: "s3-access-key-id", Cluster: true, Note: "AWS chain", Usage: "access key id for the S3 store",
			parse: parseText(func(c *Config) *string { return &c.S3.AccessKeyID }, oneWord),
		},
		{
			Name: "s3-secret-access-key", Cluster: true, Note: "AWS chain", Usage: "secret access key for the S3 store; safer in the environment than as a flag", Secret: true,
			parse: parseText(func(c *Config) *string { return &c.S3.SecretAccessKey }, oneWord),
		},
		{
			Name: "s3-path-style", Cluster: true, Note: "false for AWS, true for most other stores", Usage: "put the bucket into the path; false puts it into the host name", Switch: true, Shared: true,
			parse: func(c *Config, value string) error {
				err := parseBool(func(c *Config) *bool { return &c.S3.PathStyle })(c, value)
				c.S3.HostStyle = !c.S3.PathStyle
				return err
			},
		},
		{
			Name: "s3-encryption", Cluster: true, Note: "the bucket's", Usage: "encryption that nodes and clients request for new files: AES256, aws:kms or aws:kms:dsse. Trino, DuckDB, ClickHouse and PyIceberg with PyArrow ignore it", Shared: true,
			parse: func(c *Config, value string) error {
				return oneOf(&c.S3.Encryption, value, "AES256", "aws:kms", "aws:kms:dsse")
			},
		},
		{
			Name: "s3-kms-key-id", Cluster: true, Note: "the key that AWS manages", Usage: "KMS key for --s3-encryption: its id, ARN or alias", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.S3.KMSKeyID }, oneWord, usertext.Lookalike),
		},
		{
			Name: "s3-sts-endpoint", Cluster: true, Note: "AWS's, or --s3-endpoint", Usage: "URL of the Security Token Service (STS) that issues vended credentials", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.S3.STS.Endpoint }, httpURL),
		},
		{
			Name: "s3-sts-role", Cluster: true, Note: "none", Usage: "ARN of the role for vended credentials; a client gets them for one table at a time", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.S3.STS.Role }, oneWord, usertext.Lookalike),
		},
		{
			Name: "s3-sts-external-id", Cluster: true, Note: "none", Usage: "external id that the role's trust policy requires", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.S3.STS.ExternalID }, oneWord),
		},
		{
			Name: "s3-sts-allow-any-case", Cluster: true, Default: "false", Switch: true,
			Usage: "accept a store whose vended credentials ignore case, such as SeaweedFS; anybody who may create a table can then reach other tables' files",
			parse: parseBool(func(c *Config) *bool { return &c.S3.AllowAnyCase }),
		},
		{
			Name: "gcs-endpoint", Cluster: true, Note: "Google", Usage: "URL of the Google Cloud Storage API", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.GCS.Endpoint }, httpURL),
		},
		{
			Name: "gcs-credentials-file", Cluster: true, Note: "Google's default credentials", Usage: "service account key or other credentials file for Google Cloud Storage", File: true,
			parse: parsePath(func(c *Config) *string { return &c.GCS.CredentialsFile }),
		},
		{
			Name: "gcs-no-auth", Cluster: true, Default: "false", Usage: "send no credentials to Google Cloud Storage: for emulators", Switch: true,
			parse: parseBool(func(c *Config) *bool { return &c.GCS.NoAuth }),
		},
		{
			Name: "azure-endpoint", Cluster: true, Note: "the account's", Usage: "URL of the storage account's Blob Service", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.Azure.Endpoint }, httpURL),
		},
		{
			Name: "azure-account-key", Cluster: true, Note: "a token of Entra ID", Usage: "key of the storage account; safer in the environment than as a flag", Secret: true,
			parse: parseText(func(c *Config) *string { return &c.Azure.AccountKey }, accountKey),
		},
		{
			Name: "azure-sas-token", Cluster: true, Note: "a token of Entra ID", Usage: "shared access signature for the storage account, sv=…&sig=…; safer in the environment than as a flag", Secret: true,
			parse: parseText(func(c *Config) *string { return &c.Azure.SASToken }, sasToken),
		},
		{
			Name: "allow-locations", Usage: "further storage prefixes for tables of the default warehouse, comma-separated; only a new cluster reads it, later use warehouse update", List: true,
			parse: parseURLs(func(c *Config) *[]string { return &c.AllowLocations }, location),
		},
		{
			Name: "warehouse-locations", Cluster: true, Note: "none", Usage: "storage prefixes where warehouse create and update may use the nodes' credentials or directories, comma-separated", List: true, Shared: true,
			parse: parseURLs(func(c *Config) *[]string { return &c.WarehouseLocations }, location),
		},
		{
			Name: "verify-metadata", Cluster: true, Default: "off", Usage: "check on each load that the table's metadata file exists", Switch: true, Shared: true,
			parse: parseBool(func(c *Config) *bool { return &c.VerifyMetadata }),
		},
		{
			Name: "plan-cache-mb", Note: "a sixteenth of --memory-mb, or 64", Usage: "size in MB of the cache of manifests, which nodes read to plan scans for clients",
			parse: parseCount(func(c *Config) *int { return &c.PlanCacheMB }, 1, 1<<20),
		},
		{
			Name: "worker-memory-mb", Note: "1024, at most a quarter of the container's limit; 0 below a limit of 512", Usage: "memory in MB for the process that maintains a table, beside the node's; 0 leaves maintenance to other nodes and to floeberg worker. Row previews may use as much again, and at least 128",
			parse: parseWorkerMemory,
		},
		{
			Name: "worker-cpus", Default: "1",
			Usage: "CPUs for the process that maintains a table; it compacts that many large partitions in parallel, " +
				"but at most one for each 512 MB of --worker-memory-mb",
			parse: parseCount(func(c *Config) *int { return &c.WorkerCPUs }, 1, MaxWorkerCPUs),
		},
		{
			Name: "maintenance-engine-secret", Cluster: true, Usage: "token for the Spark, or password for the Trino, of warehouse update --maintenance-engine; it is sent only with TLS", Secret: true, Shared: true,
			parse: parseText(func(c *Config) *string { return &c.EngineSecret }, notEmpty),
		},
		{
			Name: "read-restrictions", Cluster: true, Default: "off", Switch: true, Shared: true,
			Usage: "give all files of masked or filtered tables to any restricted client that claims, by a header, to apply the restrictions itself",
			parse: parseBool(func(c *Config) *bool { return &c.ReadRestrictions }),
		},
	}
}
