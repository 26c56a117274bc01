package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/install"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// completeInit sets up or restores the catalog of a node that is ready, lets clients in, and reports.
func completeInit(ctx context.Context, cmd *cobra.Command, in *install.Installation, recoveryFile string) error {
	r, err := localNode(cmd, in.Bundle)
	if err != nil {
		return err
	}
	defer r.Close()
	var status management.ClusterStatus
	if err := r.Get(ctx, clusterPath, nil, &status); err != nil {
		return fmt.Errorf("calling the node with the key in %s: %w", install.AdminFile, err)
	}
	if in.Finished() {
		recoveryFile = "" // the operator may have moved it off the machine
	} else if err := fillCatalog(ctx, r, in, text(status.ClusterID)); err != nil {
		return err
	}
	if err := in.Finish(ctx); err != nil {
		return err
	}
	if in.Kind == install.Drill {
		fmt.Fprintf(r.out, "\nThe drill is a read-only copy at %s. To check it, run:\n\n  . %s && floeberg table verify --all\n\nTo remove it, run:\n\n  %s\n",
			in.NodeURL(), install.AdminFile, install.RemoveDrill)
		return nil
	}
	return reportInit(ctx, r, in, status.FailureTolerance, recoveryFile)
}

func fillCatalog(ctx context.Context, r *remote, in *install.Installation, clusterID string) (err error) {
	if in.Kind != install.Init {
		err = restoreLatest(ctx, r, in)
	} else if !in.Configured() {
		err = setUpWarehouse(ctx, r, in.Config.WarehouseName)
	}
	if err != nil || in.Kind == install.Drill {
		return err
	}
	// After a restore, this backup also records that the old cluster has a successor.
	if _, err := runBackupWork(ctx, r, backupsPath, func(string, int64, int64) {}); err != nil {
		return fmt.Errorf("writing the first backup: %w", err)
	}
	return in.SaveRecoveryFile(clusterID)
}

func setUpWarehouse(ctx context.Context, r *remote, name string) error {
	var now management.Warehouse
	if err := r.Get(ctx, warehousePath(name), nil, &now); err != nil {
		return err
	}
	var body management.UpdateWarehouse
	recommend(&body, &now)
	if now.ClientAccess != warehouse.AccessTemporary && strings.HasPrefix(now.Root, "s3") {
		body.Delegation = new(warehouse.DelegateSigning)
		body.ClientDefaults = &map[string]string{"py-io-impl": "pyiceberg.io.fsspec.FsspecFileIO"}
	}
	return r.Patch(ctx, warehousePath(name), body, &now)
}

// restoreLatest continues the restore of an earlier run, or starts one.
func restoreLatest(ctx context.Context, r *remote, in *install.Installation) error {
	var earlier management.Restore
	if in.RestoreID != "" {
		if err := r.Get(ctx, restoresPath+"/"+in.RestoreID, nil, &earlier); err != nil && !client.IsNotFound(err) {
			return err
		}
	}
	if in.RestoreID == "" || earlier.Error != nil {
		if err := in.NewRestoreID(); err != nil {
			return err
		}
	}
	bar := newProgress(r.err)
	done, err := runRestore(ctx, r, &management.RestoreRequest{
		ID: in.RestoreID, From: in.Config.SnapshotStore, ClusterID: in.Source, ToEnd: true, Drill: in.Kind == install.Drill,
	}, bar)
	bar.end()
	if err != nil {
		return err
	}
	// init writes the backup itself, and its admin key is new.
	left := slices.DeleteFunc(done.LeftToDo, func(step string) bool {
		return strings.Contains(step, "floeberg backup create") || strings.Contains(step, "first admin key")
	})
	return errors.Join(writeRestore(r.out, done), writeLeftToDo(r.out, left))
}

func reportInit(ctx context.Context, r *remote, in *install.Installation, tolerance int, recoveryFile string) error {
	var wh management.Warehouse
	if err := r.Get(ctx, warehousePath(in.Config.WarehouseName), nil, &wh); err != nil {
		return err
	}
	var maintenance management.Maintenance
	if err := r.Get(ctx, maintenancePath, nil, &maintenance); err != nil {
		return err
	}
	token, err := r.CreateJoinToken(ctx, management.DefaultJoinTTL)
	if err != nil {
		return err
	}
	access := wh.ClientAccessNote
	if wh.ClientAccess == warehouse.AccessTemporary {
		access = "vended credentials"
	} else if wh.ClientAccess == warehouse.AccessSigned {
		access = "remote signing, for lack of STS: Spark and PyIceberg work, but Trino, DuckDB and ClickHouse need their own keys of the store (docs/storage.md)"
	}
	if recoveryFile != "" {
		recoveryFile += " has all keys: move it to a safe place off the machines"
	} else if in.Kind == install.Restore {
		recoveryFile = "keep it: it also restores this cluster"
	}
	err = writeInstalled(r.out, in, tolerance, slices.Concat(
		[]field{{"warehouse", wh.Root}, {"clients get", access}},
		deletionFields(&wh, maintenance.DeleteDelaySeconds),
		[]field{{"backups", in.Config.SnapshotStore}, {"admin key", "to use it here, run: . " + install.AdminFile}, {"recovery file", recoveryFile}},
	)...)
	fmt.Fprintf(r.out, "\nThree machines tolerate the loss of one. On each further machine, run as root before %s:\n\n  floeberg join %s\n", timeText(token.Expires), token.Token)
	return err
}

func writeInstalled(w io.Writer, in *install.Installation, tolerance int, more ...field) error {
	ca := install.CAFile
	if in.Config.Proxy.Cert != "" {
		ca = ""
	}
	fmt.Fprintln(w)
	return writeFields(w, append([]field{{"catalog", "https://" + in.Config.Proxy.Name}, {"CA for clients", ca}, {"failure tolerance", fmt.Sprint(tolerance)}}, more...))
}
