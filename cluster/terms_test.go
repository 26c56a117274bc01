package cluster_test

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

const streamTerm = 0x03

var errCut = errors.New("term streams are cut")

// termCutter is a connection that lets a test break term streams only.
type termCutter struct {
	net.Conn
	cut  *atomic.Bool
	kind byte
}

func (c *termCutter) Write(p []byte) (int, error) {
	if c.kind == 0 {
		c.kind = p[0]
	}
	if c.kind == streamTerm && c.cut.Load() {
		return 0, errCut
	}
	return c.Conn.Write(p)
}

// askForIndex asks a node for a read index as another node would. The index is 0 if the node can't confirm that it
// leads.
func askForIndex(t *testing.T, c *clustertest.Cluster, address, node, asker string, clusterHash [8]byte, term uint64) (index uint64, err error) {
	t.Helper()
	conn, err := c.Network.Dial(t.Context(), "client", address)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	request := append([]byte{streamTerm}, clusterHash[:]...)
	for _, id := range []string{node, asker} {
		request = append(append(request, byte(len(id))), id...)
	}
	request = binary.BigEndian.AppendUint64(request, term)
	if err := conn.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Write(request); err != nil {
		return 0, err
	}
	response := make([]byte, 24)
	_, err = io.ReadFull(conn, response)
	return binary.BigEndian.Uint64(response[8:]), err
}

// The test cuts the connections on which the leader asks the voters for their terms. The leader must then give a read index only if the leader
// and the requesting node together form a quorum. The requesting node counts only if it is a voter and has the leader's term.
func TestReadIndexNeedsQuorum(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		var cut atomic.Bool
		c := clustertest.Start(t, clustertest.Options{Nodes: 4, Adjust: quick(3, func(i int, o *cluster.Options) {
			o.Nonvoter = i == 3
			dial := o.Dial
			o.Dial = func(ctx context.Context, to string) (net.Conn, error) {
				conn, err := dial(ctx, to)
				if err != nil {
					return nil, err
				}
				return &termCutter{Conn: conn, cut: &cut}, nil
			}
		})})
		want := voters("n1", "n2", "n3")
		want["n4"] = cluster.RoleNonvoter
		awaitRoles(t, c, 3, want)
		leader := c.Leader()
		at, node, term := c.Address(leader), clustertest.ID(leader), c.Node(leader).Status().Term
		voter := clustertest.ID((leader + 1) % 3)
		written := mustPropose(t, c.Node(leader), put("a", "1")).Index

		if index, err := askForIndex(t, c, at, node, "n4", [8]byte{}, term); err != nil || index < written {
			t.Errorf("a nonvoter gets index %d (%v) while the leader can ask the voters, want at least %d", index, err, written)
		}
		cut.Store(true)
		for what, tc := range map[string]struct {
			asker string
			term  uint64
			given bool
		}{
			"a voter with the term":            {voter, term, true},
			"a voter with an older term":       {voter, term - 1, false},
			"a voter with a newer term":        {voter, term + 1, false},
			"a nonvoter":                       {"n4", term, false},
			"a node that is no member":         {"n9", term, false},
			"the leader in the name of itself": {node, term, false},
		} {
			index, err := askForIndex(t, c, at, node, tc.asker, [8]byte{}, tc.term)
			if err != nil || tc.given && index < written || !tc.given && index != 0 {
				t.Errorf("%s gets index %d (%v), and %d is written", what, index, err, written)
			}
		}
		if index, err := askForIndex(t, c, at, node, voter, [8]byte{1}, term); err == nil {
			t.Errorf("a node of another cluster gets index %d", index)
		}
		if index, err := askForIndex(t, c, at, voter, voter, [8]byte{}, term); err == nil {
			t.Errorf("a question for another node gets index %d", index)
		}
		cut.Store(false)
		if got := mustRead(t, c.Node(leader), "a"); got != "1" {
			t.Errorf("the leader reads %q when it can ask again", got)
		}
	})
}
