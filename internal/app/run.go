package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

const (
	// drainGrace limits the duration of a graceful stop, because supervisors kill a process after about 30 s. Few requests take
	// that long. The listener aborts any request that is still running near the end of this time.
	drainGrace = 25 * time.Second
	// haltGrace limits the stop after a fatal error. It is short, because the other nodes can replace this node only after it
	// has stopped.
	haltGrace = 3 * time.Second
	// hangGrace is how long a stop waits for one access to the disk.
	hangGrace = 10 * time.Second
)

// ErrInterrupted is returned if a second signal ended the process before the node had stopped.
var ErrInterrupted = errors.New("interrupted while draining")

// Run creates a node and runs it; see App.Run.
func Run(ctx context.Context, opts Options, signals <-chan os.Signal) error {
	a, err := New(opts)
	if err != nil {
		return err
	}
	opts.Config.LimitMemory()
	return a.Run(ctx, signals)
}

var (
	errStartHangs = errors.New("the start did not end in time")
	errStopHangs  = errors.New("the node did not stop in time")
)

// Run starts the node and runs it until the context ends, a signal arrives or a fatal error occurs. The first two are normal
// stops, not errors. SIGHUP reloads the settings that can change while the node runs. A second SIGTERM or SIGINT ends the process
// at once.
func (a *App) Run(ctx context.Context, signals <-chan os.Signal) error {
	if done, err := a.begin(ctx, signals); done {
		return err
	}
	if a.opts.Started != nil {
		a.opts.Started()
	}
	for {
		select {
		case err := <-a.Halted():
			return a.afterHalt(err)
		case <-ctx.Done():
			return a.drain(signals)
		case s := <-signals:
			if s == syscall.SIGHUP {
				a.reload()
				continue
			}
			a.logger.Info("draining", "signal", s.String())
			return a.drain(signals)
		}
	}
}

// begin starts the node. If the node has already stopped again, begin returns true. A signal or a fatal error cancels the start. In that case
// begin waits for Start to return, because a half-started node can't be stopped. The wait ends early if a second signal arrives, or if
// haltGrace has passed since the fatal error.
func (a *App) begin(ctx context.Context, signals <-chan os.Signal) (done bool, err error) {
	startCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	started := make(chan error, 1)
	go func() { started <- a.Start(startCtx) }()
	var (
		halted      = a.Halted()
		late        <-chan time.Time
		reason      error
		interrupted os.Signal
		reload      bool
	)
	for {
		select {
		case err := <-started:
			switch {
			case reason != nil && errors.Is(err, context.Canceled):
				a.logger.Info("start cancelled after a fatal error", "error", err)
				return true, reason
			case err != nil && interrupted != nil:
				err = errors.Join(fmt.Errorf("%w while starting", ErrInterrupted), err)
			case err == nil && reason != nil:
				return true, a.afterHalt(reason)
			case err == nil && (interrupted != nil || ctx.Err() != nil):
				return true, a.drain(signals)
			case err == nil && reload:
				a.reload()
			}
			return err != nil, errors.Join(reason, err)
		case reason = <-halted:
			halted, late = nil, time.After(a.haltGrace)
			cancel()
		case <-late:
			return true, errors.Join(reason, errStartHangs)
		case s := <-signals:
			switch {
			case s == syscall.SIGHUP:
				reload = true
			case interrupted != nil:
				return true, fmt.Errorf("%w while starting", ErrInterrupted)
			default:
				interrupted = s
				cancel()
			}
		}
	}
}

// Stop drains and stops the node. The node reports that it is not ready, hands over leadership, and completes the requests in
// progress. The context limits the time for these steps.
func (a *App) Stop(ctx context.Context) error {
	a.draining.Store(true)
	if a.node != nil {
		// Hand over leadership while this node still accepts requests. The new leader then completes these requests, and clients
		// notice almost nothing.
		a.node.HandOver(ctx)
	}
	return a.cleanup.run(ctx)
}

func (a *App) drain(signals <-chan os.Signal) error {
	ctx, cancel := context.WithTimeout(context.Background(), drainGrace)
	defer cancel()
	stopped := make(chan error, 1)
	go func() { stopped <- a.Stop(ctx) }()
	var reason error
	late := time.After(drainGrace + a.haltGrace)
	check := time.NewTicker(time.Second)
	defer check.Stop()
	for {
		select {
		case err := <-stopped:
			err = errors.Join(reason, err)
			if err == nil {
				a.logger.Info("the node has stopped")
			}
			return err
		case reason = <-a.Halted():
			// Wait only for haltGrace from now on, because the part that failed may never stop.
			a.logger.Error("fatal error during shutdown; exiting without finishing it", "reason", reason)
			late = time.After(a.haltGrace)
		case <-late:
			return errors.Join(reason, errStopHangs)
		case <-check.C:
			for part, took := range a.disk.Overdue() {
				if took >= hangGrace {
					return errors.Join(reason, fmt.Errorf("the disk hangs (%s); exiting without closing the files, which the next start recovers", part))
				}
			}
		case s := <-signals:
			if s != syscall.SIGHUP {
				return ErrInterrupted
			}
		}
	}
}

// afterHalt logs a fatal error and stops the node.
func (a *App) afterHalt(reason error) error {
	a.logger.Error("fatal error; stopping this node", "reason", reason)
	ctx, cancel := context.WithTimeout(context.Background(), a.haltGrace)
	defer cancel()
	stopped := make(chan error, 1)
	// Stop in a goroutine, because the part that failed may never stop.
	go func() { stopped <- a.Stop(ctx) }()
	select {
	case err := <-stopped:
		return errors.Join(reason, err)
	case <-ctx.Done():
		return reason
	}
}
