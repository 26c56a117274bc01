// Command compare measures this program beside a release or another catalog, on one machine
// and in one run: each operation on one server after the other, so that all meet the same conditions.
// It prints Go's benchmark format for benchstat, or Markdown tables.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/bench"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

func main() {
	released := flag.Bool("released", false, "also measure the last released program, built from the checkout's history")
	release := flag.String("release", "", "like -released, but measure the release with this number, such as "+cluster.SecondRelease.Number)
	rustberg := flag.String("rustberg", "", "also measure this program, a rustberg")
	rounds := flag.Int("rounds", 3, "number of runs")
	duration := flag.Duration("duration", time.Second, "time of each measurement")
	connections := flag.String("connections", "1,10,100", "numbers of connections")
	operations := flag.String("operations", "", "operations to measure, as for floeberg bench (default all)")
	page := flag.String("page", "", "write the medians as tables into this page, between its marks (default: print each result for benchstat)")
	minio := flag.String("minio", "", "keep the warehouses in this program, a MinIO, behind a delay (default: in local folders)")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	opts := bench.Options{Duration: *duration, Timeout: time.Minute}
	if *operations != "" {
		opts.Operations = strings.Split(*operations, ",")
	}
	if *released && *release == "" {
		*release = cluster.LastRelease.Number
	}
	err := func() error {
		for text := range strings.SplitSeq(*connections, ",") {
			n, err := strconv.Atoi(text)
			if err != nil {
				return fmt.Errorf("-connections: %w", err)
			}
			opts.Connections = append(opts.Connections, n)
		}
		all := &results{connections: opts.Connections}
		for round := range *rounds {
			fmt.Fprintf(os.Stderr, "run %d of %d\n", round+1, *rounds)
			if err := measure(ctx, opts, *release, *rustberg, *minio, all); err != nil {
				return err
			}
		}
		if *page != "" {
			if *minio != "" {
				return all.writeStorePage(*page)
			}
			return replaceSection(*page, "compare", all.markdown())
		}
		all.writeBenchmarks(os.Stdout)
		return nil
	}()
	if err != nil {
		fmt.Fprintln(os.Stderr, "compare:", err)
		os.Exit(1)
	}
}

// measure starts all servers, measures them in turn and ends them.
func measure(ctx context.Context, opts bench.Options, release, rustberg, minio string, all *results) (err error) {
	var store *distantStore
	if minio != "" {
		if store, err = startStore(ctx, minio); err != nil {
			return fmt.Errorf("starting MinIO: %w", err)
		}
		defer store.stop()
	}
	servers, stop, err := startAll(ctx, release, rustberg, store)
	defer stop()
	if err != nil {
		return err
	}
	all.servers = nil
	for _, s := range servers {
		all.servers = append(all.servers, s.name())
	}
	waits := make(map[*server]*storeWaits)
	for _, s := range servers {
		if store == nil {
			break
		}
		if waits[s], err = measureWaits(ctx, s, store, opts.Duration); err != nil {
			return fmt.Errorf("%s: %w", s.name(), err)
		}
	}
	turn := semaphore.NewWeighted(1) // it serves those who wait in their order
	var g errgroup.Group
	var mu sync.Mutex
	for _, s := range servers {
		opts := opts
		if opts.Client, err = client.New(client.Options{Addresses: s.addresses, Key: s.key}); err != nil {
			return err
		}
		defer opts.Client.Close()
		opts.PIDs = s.pids
		g.Go(func() error {
			if err := turn.Acquire(ctx, 1); err != nil {
				return err
			}
			defer turn.Release(1)
			opts.Progress = func(string, int, int) {
				turn.Release(1)
				_ = turn.Acquire(context.WithoutCancel(ctx), 1) // each one gives it back
			}
			report, err := bench.Run(ctx, opts)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name(), err)
			}
			memory, err := s.memory()
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			all.runs = append(all.runs, run{s, report, memory, waits[s]})
			return nil
		})
	}
	return g.Wait()
}
