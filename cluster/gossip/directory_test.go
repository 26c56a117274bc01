package gossip

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"
)

func TestNewNodeMayBeAbsentForAMoment(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &Gossip{logger: slog.New(slog.DiscardHandler), live: map[string]Member{}, known: map[string]Member{}}
		for _, meta := range []*NodeMeta{{Id: "member", ClusterHash: []byte{1}}, {Id: "new"}} {
			raw, err := proto.Marshal(meta)
			if err != nil {
				t.Fatal(err)
			}
			g.update(&memberlist.Node{Name: meta.Id, Meta: raw})
		}
		if g.MayBeAbsent("member") || !g.MayBeAbsent("new") {
			t.Error("only the new node may be absent")
		}
		if <-time.After(returnGrace); g.MayBeAbsent("new") {
			t.Error("the new node may still be absent")
		}
	})
}
