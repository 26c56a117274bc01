package cluster

import (
	"fmt"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// Key is the admin key of every cluster that this package bootstraps.
const Key = "fb_test_0123456789abcdef0123456789abcdef0123456789abcdef"

// Options are the settings of a cluster. The zero value is three nodes with a local warehouse.
type Options struct {
	// Nodes is the number of nodes; the default is 3.
	Nodes int
	// Binary is the path of the binary for the nodes' first start. If it is "", they run the binary under test.
	Binary string
	// Dir holds the data directories, the logs and the local warehouse. The default is a temporary directory, which Close removes.
	Dir string
	// Warehouse is the root of the default warehouse. The default is a directory in Dir.
	Warehouse string
	// S3 is the object store of an s3:// warehouse.
	S3 *S3
	// Args are added to every node's command line.
	Args []string
	// ArgsOf returns arguments for one node's command line. It may be nil.
	ArgsOf func(id string) []string
	// Env is added to every node's environment.
	Env []string
	// NoAuth starts the nodes without authentication.
	NoAuth bool
	// PurgeAtOnce gives the default warehouse a purge delay of 0, and Maintenance turns its scheduled maintenance on. Both need a
	// Binary that has these settings.
	PurgeAtOnce, Maintenance bool
	// Hosts are the machines for the nodes, including nodes that are added later. By default,
	// all nodes run on this machine's loopback.
	Hosts []Host
	// ReadyWithin limits the time until every node is ready. The default is await.Timeout.
	ReadyWithin time.Duration
}

// S3 has the settings for an S3-compatible store.
type S3 struct {
	Endpoint, Region, AccessKey, SecretKey string
}

func (o Options) withDefaults() Options {
	if o.Nodes == 0 {
		o.Nodes = 3
	}
	if o.ReadyWithin == 0 {
		o.ReadyWithin = await.Timeout
	}
	return o
}

func (o Options) validate() error {
	if len(o.Hosts) != 0 && len(o.Hosts) < o.Nodes {
		return fmt.Errorf("%d hosts for %d nodes", len(o.Hosts), o.Nodes)
	}
	if o.Nodes < 1 {
		return fmt.Errorf("a cluster of %d nodes", o.Nodes)
	}
	return nil
}

// args returns the flags that all nodes share.
func (o Options) args() []string {
	args := []string{
		"--bootstrap-expect", fmt.Sprint(o.Nodes),
		"--warehouse", o.Warehouse,
		"--log-format", "text",
	}
	if len(o.Hosts) != 0 {
		args = append(args, "--insecure-cluster")
	}
	if o.NoAuth {
		args = append(args, "--auth", "off")
	}
	if o.PurgeAtOnce {
		args = append(args, "--warehouse-purge-delay", "0s")
	}
	if o.Maintenance {
		args = append(args, "--warehouse-maintenance", "all")
	}
	if o.S3 != nil {
		args = append(args,
			"--s3-endpoint", o.S3.Endpoint,
			"--s3-region", o.S3.Region,
			"--s3-access-key-id", o.S3.AccessKey,
			"--s3-secret-access-key", o.S3.SecretKey,
			"--s3-path-style")
	}
	return append(args, o.Args...)
}
