package process

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// stopTimeout is how long a service may take to exit before it is killed.
const stopTimeout = 5 * time.Second

// Service is a server that a test starts and can stop at any time.
type Service struct {
	name    string
	command func(port int) *exec.Cmd
	health  func(port int) (url string, status int)

	port    int
	printed output.Buffer

	mu     sync.Mutex
	cmd    *exec.Cmd
	exited chan struct{}
}

// Serve runs a service on a loopback port until the test ends. The function health returns a URL and a status, and Serve waits until the URL
// responds with that status. Another server may have taken the port, so choose a URL and a status that only this service matches.
func Serve(t testing.TB, name string, command func(port int) *exec.Cmd, health func(port int) (url string, status int)) *Service {
	t.Helper()
	number, err := port.Take()
	if err != nil {
		t.Fatal(err)
	}
	s := &Service{name: name, command: command, health: health, port: number}
	t.Cleanup(s.Stop)
	if err := s.run(t); err != nil {
		t.Fatalf("start %s: %v\n%s", name, err, s.printed.String())
	}
	return s
}

// Address returns host:port, which stays the same after a restart.
func (s *Service) Address() string { return fmt.Sprintf("127.0.0.1:%d", s.port) }

// PID returns the id of the service's process. The service must be running.
func (s *Service) PID() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cmd.Process.Pid
}

// Stop ends the service if it is running. Its data is preserved for Restart.
func (s *Service) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stop()
}

// Restart stops the service and starts it again with the same address and data.
func (s *Service) Restart(t testing.TB) {
	t.Helper()
	s.Stop()
	if err := s.run(t); err != nil {
		t.Fatalf("restart %s: %v\n%s", s.name, err, s.printed.String())
	}
}

// Freeze stops the process without ending it: the kernel still accepts connections and nothing serves them, as on a
// machine that hangs. Thaw lets it continue.
func (s *Service) Freeze(t testing.TB) {
	t.Helper()
	s.signal(t, syscall.SIGSTOP)
	// The signal takes effect some time after it was sent.
	await.True(t, s.name+" to stop after SIGSTOP", func() bool { return s.stopped(t) })
}

// stopped reports whether every thread of the process is stopped. It reads each thread's stat file in /proc, where the thread's state follows
// the command name.
func (s *Service) stopped(t testing.TB) bool {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", s.cmd.Process.Pid))
	if err != nil || len(threads) == 0 {
		t.Fatalf("listing the threads of %s: %v", s.name, err)
	}
	for _, file := range threads {
		stat, err := os.ReadFile(file)
		if err != nil {
			return false // the thread ended meanwhile
		}
		_, after, _ := strings.Cut(string(stat), ") ")
		if !strings.HasPrefix(after, "T") {
			return false
		}
	}
	return true
}

// Thaw lets a frozen service continue.
func (s *Service) Thaw(t testing.TB) { s.signal(t, syscall.SIGCONT) }

func (s *Service) signal(t testing.TB, sig syscall.Signal) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cmd == nil {
		t.Fatalf("send %v to %s: it is not running", sig, s.name)
	}
	if err := s.cmd.Process.Signal(sig); err != nil {
		t.Fatalf("send %v to %s: %v", sig, s.name, err)
	}
}

// run starts the process and waits until it responds.
func (s *Service) run(t testing.TB) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	cmd := s.command(s.port)
	cmd.Stdout, cmd.Stderr = &s.printed, &s.printed
	if err := Start(cmd); err != nil {
		return err
	}
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		// The exit status does not matter; any errors are in the process's output.
		_ = cmd.Wait()
	}()
	s.cmd, s.exited = cmd, exited
	url, status := s.health(s.port)
	if err := awaitResponse(t, url, status, exited); err != nil {
		s.stop()
		return err
	}
	return nil
}

// stop ends the process with SIGTERM, and kills it if it does not exit in time.
func (s *Service) stop() {
	if s.cmd == nil {
		return
	}
	// These fail only if the process has already ended.
	_ = s.cmd.Process.Signal(syscall.SIGTERM)
	_ = s.cmd.Process.Signal(syscall.SIGCONT) // A stopped process can't handle SIGTERM.
	select {
	case <-s.exited:
	case <-time.After(stopTimeout):
		_ = s.cmd.Process.Kill()
		<-s.exited
	}
	s.cmd = nil
}

// awaitResponse waits until the URL responds with the status, or the process has exited.
func awaitResponse(t testing.TB, url string, status int, exited <-chan struct{}) error {
	client := &http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	return awaitWhileRunning(t, "an answer", exited, func() error {
		response, err := client.Get(url)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != status {
			return fmt.Errorf("%s: %s", url, response.Status)
		}
		return nil
	})
}

// Await calls ready until it returns nil. It fails the test if the service exits first, or the test is about to time out.
func (s *Service) Await(t testing.TB, what string, ready func() error) {
	t.Helper()
	s.mu.Lock()
	exited := s.exited
	s.mu.Unlock()
	if err := awaitWhileRunning(t, what, exited, ready); err != nil {
		t.Fatalf("%s: %v\n%s", s.name, err, s.printed.String())
	}
}

func awaitWhileRunning(t testing.TB, what string, exited <-chan struct{}, ready func() error) error {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout(t))
	defer cancel()
	return await.Check(ctx, what, func(context.Context) error {
		select {
		case <-exited:
			cancel()
			return errors.New("the process exited")
		default:
			return ready()
		}
	})
}

// startTimeout returns most of the test's remaining time, because Trino needs minutes to start on a busy machine. The
// remainder is reserved for printing the service's output.
func startTimeout(t testing.TB) time.Duration {
	const withoutDeadline = time.Hour
	test, isTest := t.(*testing.T)
	if !isTest {
		return withoutDeadline
	}
	deadline, hasDeadline := test.Deadline()
	if !hasDeadline {
		return withoutDeadline
	}
	return time.Until(deadline) * 9 / 10
}
