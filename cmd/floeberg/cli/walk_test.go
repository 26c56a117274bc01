package cli_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

const readsAtOnce = 8

func TestWalkKeepsOrderAndVisitsEightAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		want, children := []string{""}, map[string][]client.Name{}
		for i := range 16 {
			top := fmt.Sprint("n", i)
			children[""], children[top] = append(children[""], client.Name{top}), []client.Name{{top, "a"}, {top, "b"}}
			want = append(want, top, top+".a", top+".b")
		}
		var got []string
		var err error
		requests := make(chan chan struct{}, len(want))
		go func() {
			got, err = cli.Walk(t.Context(), nil, func(_ context.Context, name client.Name) (string, []client.Name, error) {
				response := make(chan struct{})
				requests <- response
				<-response
				return name.String(), children[name.String()], nil
			})
		}()
		var rounds []int
		for synctest.Wait(); len(requests) > 0; synctest.Wait() {
			rounds = append(rounds, len(requests))
			for range len(requests) {
				close(<-requests)
			}
		}
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%v (-want +got)\n%s", err, diff)
		}
		if !slices.Equal(rounds, []int{1, 8, 8, 8, 8, 8, 8}) {
			t.Errorf("the requests of each round trip: %v", rounds)
		}
	})
}

// In the other catalog of this test, a.gone is dropped after its listing, and b can't have children.
func TestNamespacesBelowToleratesFailuresOnlyBelowTheTop(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch parent := r.URL.Query().Get("parent"); {
		case r.URL.Path == "/v1/config":
			fmt.Fprint(w, `{}`)
		case parent == "":
			fmt.Fprint(w, `{"namespaces":[["a"],["b"]]}`)
		case parent == "a":
			fmt.Fprint(w, `{"namespaces":[["a","gone"]]}`)
		case parent == "b":
			http.Error(w, `{"error":{"code":400,"type":"IllegalArgumentException"}}`, http.StatusBadRequest)
		default:
			http.Error(w, `{"error":{"code":404,"type":"NoSuchNamespaceException"}}`, http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	c, err := client.New(client.Options{Addresses: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	got, err := cli.NamespacesBelow(t.Context(), c, nil)
	if diff := cmp.Diff([]client.Name{{"a"}, {"a", "gone"}, {"b"}}, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got)\n%s", err, diff)
	}
	if _, err := cli.NamespacesBelow(t.Context(), c, client.Name{"a", "gone"}); !client.IsNotFound(err) {
		t.Errorf("below a missing namespace: %v", err)
	}
}

func TestReadEachContinuesOneAtATimeAtARateLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		items := make([]int, 20)
		for i := range items {
			items[i] = i
		}
		// The server refuses all reads that overlap. The clock is that of synctest.
		var running, calls atomic.Int64
		got, err := cli.ReadEach(t.Context(), items, func(_ context.Context, i int) (int, error) {
			calls.Add(1)
			running.Add(1)
			defer running.Add(-1)
			<-time.After(time.Second)
			overlaps := running.Load() > 1
			<-time.After(time.Second)
			if overlaps {
				return 0, fmt.Errorf("listing: %w", &client.Error{Status: http.StatusTooManyRequests})
			}
			return i, nil
		})
		if err != nil || !slices.Equal(got, items) || int(calls.Load()) != readsAtOnce+len(items) {
			t.Errorf("got %v and %v after %d calls", got, err, calls.Load())
		}
	})
}

func TestReadEachReturnsTheErrorOfTheFirstItem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		_, err := cli.ReadEach(t.Context(), []int{9, 8, 7, 6, 5, 4, 3, 2, 1, 0}, func(ctx context.Context, seconds int) (int, error) {
			calls.Add(1)
			<-time.After(time.Duration(seconds) * time.Second)
			if seconds == 9 {
				return 0, ctx.Err()
			}
			return 0, fmt.Errorf("after %d s", seconds)
		})
		if fmt.Sprint(err) != "after 8 s" || calls.Load() != readsAtOnce {
			t.Errorf("got %v after %d calls", err, calls.Load())
		}
	})
}

// TestCommandsReadEightAtOnce puts a proxy before the node. The proxy holds a command's requests of one kind until eight have arrived, and
// refuses the eighth with 429. A command that sends them one at a time gets no response.
func TestCommandsReadEightAtOnce(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	var sections strings.Builder
	for i := range 10 {
		namespace := fmt.Sprint("team", i)
		n.RunAll(t, "namespace create "+namespace, "key create "+namespace+" --group reader")
		n.CreateTable(t, namespace, "orders")
		fmt.Fprintf(&sections, "[table.default.\"%s.orders\"]\nread = [\"key:%s\"]\n", namespace, namespace)
	}
	file := filepath.Join(t.TempDir(), "lake.toml")
	if err := os.WriteFile(file, []byte(sections.String()+"[end]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var commands sync.WaitGroup
	for _, c := range []struct {
		args []string
		held string // a part of the URL
	}{
		{[]string{"table", "list"}, "parent=team"},
		{[]string{"table", "list"}, "/management/v1/warehouses/default/namespaces/team"},
		{[]string{"view", "list"}, "/views"},
		{[]string{"namespace", "list", "-r"}, "parent=team"},
		{[]string{"export"}, "/tables?"},
		{[]string{"export"}, "/tables/orders"},
		{[]string{"apply", "--export"}, "/namespaces/team"},
		{[]string{"apply", file, "--dry-run"}, "/restrictions"},
		{[]string{"apply", file, "--dry-run"}, "holder="},
		{[]string{"apply", file, "--dry-run"}, "/tables?"},
	} {
		wantCode, want, _ := n.Command(t, c.args...)
		var arrived atomic.Int64
		complete := make(chan struct{})
		proxy := n.StartProxy(t, func(w http.ResponseWriter, r *http.Request) bool {
			if !strings.Contains(r.URL.String(), c.held) {
				return false
			}
			if arrived.Add(1) == readsAtOnce {
				close(complete)
				http.Error(w, "slow down", http.StatusTooManyRequests)
				return true
			}
			select {
			case <-complete:
			case <-r.Context().Done():
			}
			return false
		})
		commands.Go(func() {
			code, got, stderr := clitest.Command(t, append(c.args, "--addr", proxy, "--key", n.Key)...)
			if code != wantCode || code == clitest.ExitFailed || got != want || arrived.Load() != 10+1 {
				t.Errorf("%v: exit code %d after %d requests with %q: %s\n%s", c.args, code, arrived.Load(), c.held, stderr, cmp.Diff(want, got))
			}
		})
	}
	commands.Wait()
}
