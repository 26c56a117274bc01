package app_test

import (
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// Other nodes learn the addresses that a node advertises. By default, a node advertises the addresses that it listens on.
func TestAddressesOfANode(t *testing.T) {
	t.Parallel()
	listen := management.Member{HTTP: port.Address(t), Cluster: port.Address(t), Gossip: port.Address(t)}
	elsewhere := func(address string) string { return strings.Replace(address, "127.0.0.1", "127.0.0.2", 1) }
	for _, advertise := range []management.Member{
		listen, {HTTP: elsewhere(listen.HTTP), Cluster: elsewhere(listen.Cluster), Gossip: elsewhere(listen.Gossip)},
	} {
		set := flags{"bootstrap-key": adminKey, "http-listen": listen.HTTP, "cluster-listen": listen.Cluster, "gossip-listen": listen.Gossip}
		if advertise != listen {
			set["http-advertise"], set["cluster-advertise"], set["gossip-advertise"] = advertise.HTTP, advertise.Cluster, advertise.Gossip
		}
		n := startReady(t, t.TempDir(), set)
		if n.Addr() != listen.HTTP {
			t.Errorf("it listens at %s, not at %s", n.Addr(), listen.HTTP)
		}
		m := read[management.ClusterStatus](t, n, "/management/v1/cluster").Members[0]
		if got := (management.Member{HTTP: m.HTTP, Cluster: m.Cluster, Gossip: m.Gossip}); got != advertise {
			t.Errorf("others are told of %+v, not of %+v", got, advertise)
		}
		n.stop(t)
	}
}

// With --remove-dead-after, the cluster removes a dead node.
func TestDeadNodesAreRemoved(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	var gossip []string
	for range 4 {
		gossip = append(gossip, port.Address(t))
	}
	var nodes []*node
	for i := range gossip {
		nodes = append(nodes, start(t, t.TempDir(), flags{
			"bootstrap-key": adminKey, "node-id": fmt.Sprintf("n%d", i+1), "gossip-listen": gossip[i], "join": strings.Join(gossip, ","),
			"bootstrap-expect": "4", "warehouse": "file://" + root, "remove-dead-after": "2s",
		}))
	}
	for _, n := range nodes {
		n.awaitReady(t)
	}
	nodes[3].stop(t)
	await.True(t, "the dead node to be removed", func() bool {
		members := read[management.ClusterStatus](t, nodes[0], "/management/v1/cluster").Members
		return len(members) == 3
	})
}

// --backup-max-age removes old snapshots, regardless of --backup-keep.
func TestOldSnapshotsAreRemoved(t *testing.T) {
	t.Parallel()
	n := startReady(t, t.TempDir(), flags{
		"bootstrap-key": adminKey, "backup-store": "file://" + t.TempDir(), "backup-upload-interval": "1s",
		"backup-keep": "0", "backup-max-age": "2s",
	})
	n.must(t, 200, "POST", namespaces, `{"namespace":["a"]}`)
	list := func() []*management.Backup {
		// Without a change there is no new snapshot.
		n.must(t, 200, "POST", namespaces+"/a/properties", `{"updates":{"a":"b"}}`)
		return read[management.BackupList](t, n, "/management/v1/backups").Backups
	}
	first := ""
	await.True(t, "a snapshot", func() bool {
		if all := list(); len(all) > 0 {
			first = all[len(all)-1].ID
		}
		return first != ""
	})
	await.True(t, "the first snapshot to go", func() bool {
		all := list()
		for _, b := range all {
			if b.ID == first {
				return false
			}
		}
		return len(all) > 0
	})
}

// Size, age and number of the audit log's files are limited as configured.
func TestAuditLogRotation(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		set       flags
		most      int
		satisfied func(files []string) bool
	}{
		"default": {nil, 1, func(files []string) bool { return len(files) == 1 }},
		"age":     {flags{"audit-file-age": "1ms"}, math.MaxInt, func(files []string) bool { return len(files) > 3 }},
		"number": {flags{"audit-file-age": "1ms", "audit-files": "2"}, 2, func(files []string) bool {
			return len(files) == 2 && !strings.HasSuffix(files[0], "-1.jsonl") // the first file is gone
		}},
		"size": {flags{"audit-file-mb": "1"}, 2, func(files []string) bool { return len(files) == 2 }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			set := flags{"bootstrap-key": adminKey}
			maps.Copy(set, test.set)
			dir := t.TempDir()
			n := startReady(t, dir, set)
			files := func() []string {
				found, err := audit.Files(filepath.Join(dir, "audit", "audit.jsonl"))
				if err != nil {
					t.Fatal(err)
				}
				return found
			}
			// This request is refused, and its audit record contains the whole long name.
			path := namespaces + "/" + strings.Repeat("x", 250) + "%1F" + strings.Repeat("y", 250)
			await.True(t, "the files", func() bool {
				for range 20 { // a megabyte takes hundreds
					n.must(t, 404, "DELETE", path, "")
				}
				return test.satisfied(files())
			})
			n.stop(t)
			if found := files(); len(found) > test.most {
				t.Errorf("%d files: %q", len(found), found)
			}
		})
	}
}

// The settings for object stores reach the storage package. Other tests check their effects there.
func TestStorageSettings(t *testing.T) {
	t.Parallel()
	credentials := filepath.Join(t.TempDir(), "gcs.json")
	write(t, credentials, []byte("{}"))
	got := settings(t, t.TempDir(), flags{
		"s3-endpoint": "http://s3:1", "s3-region": "r", "s3-access-key-id": "id", "s3-secret-access-key": "secret", "s3-path-style": "true",
		"s3-encryption": "aws:kms", "s3-kms-key-id": "alias/lake",
		"s3-sts-endpoint": "http://sts:1", "s3-sts-role": "arn", "s3-sts-external-id": "lake",
		"gcs-endpoint": "https://gcs:1", "gcs-credentials-file": credentials, "azure-endpoint": "https://azure:1", "azure-sas-token": "sv=1&sig=x",
	}).Storage()
	want := storage.Config{
		S3: storage.S3Config{
			Endpoint: "http://s3:1", Region: "r", AccessKeyID: "id", SecretAccessKey: "secret", PathStyle: true, Encryption: "aws:kms", KMSKeyID: "alias/lake",
			STS: storage.STSConfig{Endpoint: "http://sts:1", Role: "arn", ExternalID: "lake"},
		},
		GCS:   storage.GCSConfig{Endpoint: "https://gcs:1", CredentialsFile: credentials},
		Azure: storage.AzureConfig{Endpoint: "https://azure:1", SASToken: "sv=1&sig=x"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	got = settings(t, t.TempDir(), flags{"gcs-no-auth": "true", "azure-account-key": "a2V5"}).Storage()
	if !got.GCS.NoAuth || got.Azure.AccountKey != "a2V5" {
		t.Errorf("%+v", got)
	}
}
