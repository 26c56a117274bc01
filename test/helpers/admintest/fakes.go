package admintest

import (
	"context"
	"fmt"

	"github.com/floeberg/floeberg/api/admin/operate"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/ops/backup"
)

// FakeCluster records its calls in Asked, and returns the values of its other fields.
type FakeCluster struct {
	operate.Keyring
	operate.LogLevels
	operate.Support
	State management.ClusterStatus
	Err   error
	Asked []string
	// Elected is the leader that the fake reports after CatchUp was called.
	Elected *string
	// Transferred is an optional function. The method Transfer calls it.
	Transferred func()
}

func (f *FakeCluster) record(call string) error {
	f.Asked = append(f.Asked, call)
	return f.Err
}

// Status implements operate.Cluster.
func (f *FakeCluster) Status(context.Context) (*management.ClusterStatus, error) {
	return &f.State, f.Err
}

// Join implements operate.Cluster.
func (f *FakeCluster) Join(_ context.Context, addresses []string) error {
	return f.record(fmt.Sprint("join ", addresses))
}

// Transfer implements operate.Cluster.
func (f *FakeCluster) Transfer(_ context.Context, id string) error {
	if f.Transferred != nil {
		f.Transferred()
	}
	return f.record("transfer " + id)
}

// FinishUpgrade implements operate.Cluster.
func (f *FakeCluster) FinishUpgrade(context.Context) (uint32, error) { return 3, f.record("finish") }

// Keep implements operate.Cluster.
func (f *FakeCluster) Keep(context.Context) error { return f.record("keep") }

// Leave implements operate.Cluster.
func (f *FakeCluster) Leave(context.Context) error { return f.record("leave") }

// Remove implements operate.Cluster.
func (f *FakeCluster) Remove(_ context.Context, id string) error { return f.record("remove " + id) }

// Promote implements operate.Cluster.
func (f *FakeCluster) Promote(_ context.Context, id string) error { return f.record("promote " + id) }

// Demote implements operate.Cluster.
func (f *FakeCluster) Demote(_ context.Context, id string) error { return f.record("demote " + id) }

// Verify implements operate.Cluster.
func (f *FakeCluster) Verify(_ context.Context, deep bool) (*management.ClusterVerification, error) {
	sum := "0a0b"
	return &management.ClusterVerification{
		Index: 7, Checksum: &sum, Deep: deep, Nodes: []management.VerifiedNode{
			{ID: "n1", Index: new(uint64(7)), Checksum: &sum, Result: "ok"},
			{ID: "n2", Result: "unreachable", Reason: new("it is away")},
		},
	}, f.record(fmt.Sprint("verify deep: ", deep))
}

// CatchUp implements operate.Cluster.
func (f *FakeCluster) CatchUp(context.Context) error {
	if f.State.Leader == nil {
		f.State.Leader = f.Elected
	}
	return nil
}

// NodeID implements operate.Cluster.
func (f *FakeCluster) NodeID() string { return "n1" }

// Time implements operate.Cluster.
func (f *FakeCluster) Time(context.Context) (*management.ClusterTime, error) {
	return &management.ClusterTime{Gaps: []management.TimeGap{}}, f.record("time")
}

// SetTime implements operate.Cluster.
func (f *FakeCluster) SetTime(context.Context) (*management.TimeChange, error) {
	return &management.TimeChange{}, f.record("set time")
}

// FakeBackups records its calls in Asked, and returns the values of its other fields.
type FakeBackups struct {
	Listing backup.Listing
	Op      backup.Operation
	Err     error
	Asked   []string
}

// List implements operate.Backups.
func (f *FakeBackups) List(context.Context) (*backup.Listing, error) { return &f.Listing, f.Err }

// Find implements operate.Backups.
func (f *FakeBackups) Find(_ context.Context, id string) (*backup.Manifest, error) {
	if f.Err != nil {
		return nil, f.Err
	}
	f.Asked = append(f.Asked, "find "+id)
	return f.Listing.Snapshots[0], nil
}

// Create implements operate.Backups.
func (f *FakeBackups) Create(_ context.Context, key string) (*backup.Operation, error) {
	f.Asked = append(f.Asked, "create "+key)
	return &f.Op, f.Err
}

// Verify implements operate.Backups.
func (f *FakeBackups) Verify(_ context.Context, id, key string) (*backup.Operation, error) {
	f.Asked = append(f.Asked, "verify "+id+" "+key)
	return &f.Op, f.Err
}

// Operation implements operate.Backups.
func (f *FakeBackups) Operation(_ context.Context, id string) (*backup.Operation, error) {
	f.Asked = append(f.Asked, "operation "+id)
	return &f.Op, f.Err
}

// Operations implements operate.Backups.
func (f *FakeBackups) Operations(context.Context) []backup.Operation {
	return []backup.Operation{f.Op}
}

// FakeKeyring records its calls in Asked, and returns the values of its other fields.
type FakeKeyring struct {
	Nodes []management.NodeKeys
	Err   error
	Asked []string
}

func (f *FakeKeyring) record(call string) ([]management.NodeKeys, error) {
	f.Asked = append(f.Asked, call)
	return f.Nodes, f.Err
}

// ListKeys implements operate.Keyring.
func (f *FakeKeyring) ListKeys(context.Context) ([]management.NodeKeys, error) {
	return f.record("list")
}

// InstallKey implements operate.Keyring.
func (f *FakeKeyring) InstallKey(_ context.Context, key string) ([]management.NodeKeys, error) {
	return f.record("install " + key)
}

// UseKey implements operate.Keyring.
func (f *FakeKeyring) UseKey(_ context.Context, key string) ([]management.NodeKeys, error) {
	return f.record("use " + key)
}

// RemoveKey implements operate.Keyring.
func (f *FakeKeyring) RemoveKey(_ context.Context, key string) ([]management.NodeKeys, error) {
	return f.record("remove " + key)
}

// FakeLogLevels records its calls in Asked.
type FakeLogLevels struct{ Asked []string }

// ApplyLogLevel implements operate.LogLevels.
func (f *FakeLogLevels) ApplyLogLevel(_ context.Context, change management.LogLevelChange) ([]management.NodeLogLevel, error) {
	f.Asked = append(f.Asked, fmt.Sprint(change))
	return []management.NodeLogLevel{{Node: "n1", Level: new("debug")}, {Node: "n2", Error: new("gone")}}, nil
}
