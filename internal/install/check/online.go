package check

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/s3"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// The values of Finding.Subject for two checks. SubjectSTS concerns vended credentials. SubjectTrailers concerns uploads that send their
// checksum in an HTTP trailer.
const (
	SubjectSTS      = "STS"
	SubjectTrailers = "checksum trailers"
)

// S3 refuses requests from a clock that is 15 minutes off.
const warnSkew, maxSkew = 10 * time.Second, 5 * time.Minute

// Option changes how Online accesses the stores.
type Option func(*storage.Config)

// ReadOnly is an Option that makes Online list objects but write none. With this option, Online does not check STS.
func ReadOnly(c *storage.Config) { c.ReadOnly = func() bool { return true } }

// Online checks the default warehouse, its STS if one is configured, the clients' access to that warehouse, and the backup store. It
// also compares this machine's clock with S3's. It deletes the test objects that it writes.
func Online(ctx context.Context, cfg *config.Config, options ...Option) []Finding {
	access := cfg.Storage()
	access.Timeouts = storage.Timeouts{Attempt: 4 * time.Second, Total: 3 * time.Second, Attempts: 2} // somebody waits
	for _, option := range options {
		option(&access)
	}
	var tables, backups, clock []Finding
	var checks sync.WaitGroup
	checks.Go(func() {
		if tables = checkStore(ctx, cfg.Warehouse, access); tables == nil {
			tables = checkAccess(ctx, cfg.Warehouse, access)
		}
	})
	if cfg.SnapshotStore != "" {
		checks.Go(func() { backups = checkStore(ctx, cfg.SnapshotStore, access) })
	}
	if isS3(cfg.Warehouse) || isS3(cfg.SnapshotStore) {
		clock = checkClock(ctx, access)
	}
	checks.Wait()
	if tables != nil && backups != nil && tables[0].Problem == backups[0].Problem {
		tables[0].Subject += " and " + backups[0].Subject
		backups = nil
	}
	return slices.Concat(clock, tables, backups)
}

func isS3(location string) bool { return strings.HasPrefix(strings.ToLower(location), "s3") }

func checkStore(ctx context.Context, location string, access storage.Config) []Finding {
	root, err := storepath.Canonical(location)
	if err != nil {
		return []Finding{{Subject: location, Problem: err.Error()}}
	}
	if directory, local := strings.CutPrefix(root, "file://"); local {
		if _, err := os.Stat(directory); errors.Is(err, fs.ErrNotExist) {
			return nil // The node creates it, as its own user.
		}
	}
	if err = warehouse.CheckStore(ctx, root, access); err == nil {
		return nil
	}
	found := Finding{Subject: location}
	if found.Problem, found.Fix = storage.Diagnose(err); found.Fix == "" {
		found.Problem, found.Fix = err.Error(), "allow the nodes to list, read, write and delete there"
		if errors.Is(err, storage.ErrUnavailable) {
			found.Fix = "check the endpoint, and that the store is up"
		}
	}
	return []Finding{found}
}

// checkAccess checks the access of clients to a location that the nodes can use.
func checkAccess(ctx context.Context, location string, access storage.Config) (found []Finding) {
	root, err := storepath.Canonical(location)
	if err != nil || !isS3(root) || access.IsReadOnly() {
		return nil
	}
	if err := warehouse.CheckVending(ctx, root, access); err != nil {
		noSTS := errors.Is(err, storage.ErrNoSTS) || errors.Is(err, storage.ErrDenied) || errors.Is(err, warehouse.ErrIgnoresCase)
		found = []Finding{{Subject: SubjectSTS, Problem: err.Error(), NoSTS: noSTS}}
		access.S3.STS = storage.STSConfig{}
	}
	if access.S3.Endpoint == "" { // The clients are made for AWS.
		return found
	}
	return append(found, checkClients(ctx, root, access)...)
}

func checkClients(ctx context.Context, root string, access storage.Config) (found []Finding) {
	warn := func(subject, problem, fix string) {
		found = append(found, Finding{Subject: subject, Problem: problem, Fix: fix, Warning: true})
	}
	faults, err := warehouse.CheckClients(ctx, root, access)
	if faults.Trailer != nil {
		warn(SubjectTrailers, "the uploads of PyIceberg and Spark fail with their default settings: "+faults.Trailer.Error(),
			"give the warehouse --client-default s3.chunked-encoding-enabled=false, unless it has that, and run floeberg connect again. "+
				"Or set AWS_REQUEST_CHECKSUM_CALCULATION=when_required in each client's environment")
	}
	if faults.NoBatchDelete {
		fix := "let the catalog's maintenance delete them"
		if access.S3.STS != (storage.STSConfig{}) {
			fix += ", or set header.X-Iceberg-Access-Delegation=remote-signing in Spark"
		}
		warn("batch deletes", "the store refuses them to clients, so Spark and Trino can't delete the files of expired snapshots and failed writes", fix)
	}
	if err != nil {
		warn(root, "the requests of clients can't be checked: "+err.Error(), "")
	}
	return found
}

func checkClock(ctx context.Context, access storage.Config) []Finding {
	theirs, known := s3.Time(ctx, access)
	skew := time.Since(theirs).Abs().Round(time.Second)
	if !known || skew < warnSkew {
		return nil
	}
	return []Finding{{
		Subject: "clock", Problem: fmt.Sprintf("this machine and the store differ by %v", skew),
		Fix: "synchronize both by NTP, such as with: timedatectl set-ntp true", Warning: skew < maxSkew,
	}}
}
