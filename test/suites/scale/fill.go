package scale

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// Filler creates many tables quickly by bypassing the REST API. It sends transactions directly to a node's cluster port. Each transaction
// creates many tables, and no metadata files are written. The replicated state is the same as if clients had created the tables.
type Filler struct {
	addresses []string // the node that accepted the last transaction comes first
	client    *http.Client
	warehouse string
	namespace string
	location  string
	pattern   *iceberg.Table
	head      []byte // the head of the template document
}

// NewFiller returns a Filler for a namespace of the default warehouse. addresses must list the cluster addresses of all
// nodes, because only the leader accepts transactions. The nodes must not require certificates. document is the metadata of
// a newly created table, and serves as the template for all tables.
func NewFiller(addresses []string, namespace, location string, document []byte) (*Filler, error) {
	pattern, err := iceberg.ParseTable(document)
	if err != nil {
		return nil, fmt.Errorf("parsing the template: %w", err)
	}
	if n := len(pattern.Parts()); n > 0 {
		return nil, fmt.Errorf("the template must be a new table, but has %d parts of history", n)
	}
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	transport := &http.Transport{
		Protocols: protocols,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			const nodeCall = 0x02
			_, err = conn.Write([]byte{nodeCall})
			return conn, err
		},
	}
	return &Filler{
		addresses: addresses, namespace: namespace, location: location, warehouse: "default",
		pattern: pattern, head: pattern.Head(),
		client: &http.Client{Transport: transport, Timeout: time.Minute},
	}, nil
}

// Close closes the connections.
func (f *Filler) Close() { f.client.CloseIdleConnections() }

// tablesAtOnce is the number of tables in a transaction. The state machine allows a few thousand writes per transaction.
const tablesAtOnce = 200

// Fill creates the tables from first up to, but not including, last.
func (f *Filler) Fill(ctx context.Context, first, last int) error {
	for ; first < last; first += tablesAtOnce {
		if err := f.propose(ctx, f.transaction(first, min(first+tablesAtOnce, last))); err != nil {
			return fmt.Errorf("tables from %d on: %w", first, err)
		}
	}
	return nil
}

// Name returns the name of table n.
func Name(n int) string { return fmt.Sprintf("table_%08d", n) }

// quoted returns s as a JSON string; s must need no escapes.
func quoted(s string) []byte { return []byte(`"` + s + `"`) }

func (f *Filler) transaction(first, last int) *command.Transaction {
	tx := &command.Transaction{DeadlineMs: uint64(time.Now().Add(time.Minute).UnixMilli())}
	id := uuid.New()
	tx.Id = id[:]
	for n := first; n < last; n++ {
		name := Name(n)
		entry := sha256.Sum256(binary.BigEndian.AppendUint64(nil, uint64(n)))
		tableID, tableUUID := entry[:16], uuid.UUID(entry[16:]).String()
		location := f.location + "/" + name
		record := must(state.Encode(&state.Table{
			FoldersComplete: true,
			Id:              tableID, Location: location, Uuid: tableUUID, CreatedMs: tx.DeadlineMs,
			MetadataLocation: fmt.Sprintf("%s/metadata/00000-%s.metadata.json", location, tableUUID),
		}))
		head := bytes.ReplaceAll(f.head, quoted(f.pattern.UUID()), quoted(tableUUID))
		head = bytes.ReplaceAll(head, quoted(f.pattern.Location()), quoted(location))
		tx.Writes = append(tx.Writes,
			command.PutValue(state.TableKey(f.warehouse, []string{f.namespace}, name), record),
			command.PutValue(state.HeadKey(tableID), head),
			command.PutValue(state.LocationKey(location), must(state.Encode(&state.LocationOwner{Id: tableID}))),
		)
	}
	return tx
}

func must(data []byte, err error) []byte {
	if err != nil {
		panic(err) // the records are well-formed by construction
	}
	return data
}

const timeout = 30 * time.Second

// propose sends a transaction to one node after the other until the state machine has applied or rejected it. The transaction's id ensures that it is
// applied only once.
func (f *Filler) propose(ctx context.Context, tx *command.Transaction) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for again := false; ; again = true {
		decided, err := f.offer(ctx, tx, again)
		if decided {
			return err
		}
		f.addresses = append(f.addresses[1:], f.addresses[0])
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return err
		}
	}
}

// offer sends a transaction to the first node in f.addresses. The first result is true if a retry would not help.
func (f *Filler) offer(ctx context.Context, tx *command.Transaction, again bool) (decided bool, err error) {
	body, err := proto.Marshal(&cluster.ProposeRequest{
		Proposals: []*cluster.Proposal{{Transaction: tx, Again: again}}, TimeoutMs: uint64(timeout.Milliseconds()),
	})
	if err != nil {
		return true, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+f.addresses[0]+"/cluster/v1/propose", bytes.NewReader(body))
	if err != nil {
		return true, err
	}
	res, err := f.client.Do(req)
	if err != nil {
		return false, err
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		return false, err
	}
	if res.StatusCode != http.StatusOK {
		return false, fmt.Errorf("%s: %s", res.Status, raw)
	}
	var out cluster.ProposeResponse
	if err := proto.Unmarshal(raw, &out); err != nil {
		return true, err
	}
	if len(out.GetResults()) != 1 {
		return true, fmt.Errorf("%d results for one transaction", len(out.GetResults()))
	}
	v := out.GetResults()[0]
	switch {
	case v.GetStatus() != cluster.ProposalResult_STATUS_DECIDED:
		return false, fmt.Errorf("a transaction was not decided: %v", v)
	case v.GetOutcome() != uint32(command.Applied):
		return true, fmt.Errorf("a transaction failed: %v", v)
	}
	return true, nil
}
