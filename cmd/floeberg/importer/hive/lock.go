package hive

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

const (
	// agent is the name that identifies an import's locks in the metastore.
	agent = "floeberg import"
	// abandonedAfter is how long another import's lock may go without a renewal. After this time the lock counts as abandoned, because that
	// import was probably killed. Many metastores never remove old locks by themselves.
	abandonedAfter = 20 * time.Second

	// The values of Thrift's LockType, LockLevel and LockState.
	lockExclusive = 3
	lockOfTable   = 2
	lockAcquired  = 1
)

// lock is the exclusive lock of a table, which Java, Trino and PyIceberg hold during a commit.
type lock struct {
	client *Client
	id     int64 // zero if the metastore has no locks
}

// lock waits for the lock of a table.
func (c *Client) lock(ctx context.Context, database, name string) (*lock, error) {
	database, name = strings.ToLower(database), strings.ToLower(name)
	host, _ := os.Hostname()
	component := thrift.Struct{1: thrift.I32(lockExclusive), 2: thrift.I32(lockOfTable), 3: thrift.Text(database), 4: thrift.Text(name)}
	fields := thrift.Struct{1: thrift.List(thrift.TypeStruct, component.Value()), 3: thrift.Text("floeberg"), 4: thrift.Text(host), 5: thrift.Text(agent)}
	// Ignore cancellation, because the id in the response is needed to release the lock.
	response, err := c.call(context.WithoutCancel(ctx), request{method: "lock", args: thrift.Struct{1: fields.Value()}, result: thrift.TypeStruct, once: true})
	if IsRefusal(err) {
		// The refusal does not name its cause, so try to list the locks. If the listing is refused too, the metastore's backing
		// database has no lock tables. No writer can be using locks then, so continue without a lock.
		if _, err := c.locks(ctx, database, name); IsRefusal(err) {
			return &lock{}, nil
		}
	}
	if err != nil {
		return nil, err
	}
	l := &lock{c, response.Struct()[1].Int()}
	if response.Struct()[2].Int() != lockAcquired {
		if err := l.wait(ctx, database, name); err != nil {
			l.release(ctx)
			return nil, err
		}
	}
	return l, nil
}

// wait waits until the locks that were requested earlier are released. It removes the locks that killed imports have left behind.
func (l *lock) wait(ctx context.Context, database, name string) error {
	limit := time.Now().Add(l.client.timeout)
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(pause):
		}
		acquired, err := l.check(ctx)
		if errors.Is(err, ErrNotFound) {
			return refuse("the metastore has removed the import's request for the lock of %s.%s: repeat the command", database, name)
		}
		if acquired || err != nil {
			return err
		}
		all, err := l.client.locks(ctx, database, name)
		if err != nil && !IsRefusal(err) {
			return err
		}
		holder := "another client"
		for id, other := range all {
			switch {
			case id >= l.id:
			case other.agent == agent && all[l.id].renewed.Sub(other.renewed) >= abandonedAfter:
				(&lock{l.client, id}).release(ctx)
			case other.acquired:
				holder = other.holder
			}
		}
		if time.Now().After(limit) {
			return refuse("%s.%s is still locked by %s after %v: wait for that writer, or remove its row from HIVE_LOCKS in the metastore's database if it has died",
				database, name, holder, l.client.timeout)
		}
	}
}

// check renews the lock, and reports whether it is acquired. It returns ErrNotFound for a lost lock.
func (l *lock) check(ctx context.Context) (bool, error) {
	response, err := l.client.call(ctx, request{method: "check_lock", args: l.args(), result: thrift.TypeStruct, notFound: 3})
	return response.Struct()[2].Int() == lockAcquired, err
}

// renew makes sure that the lock lasts through the next write, or returns ErrNotFound.
func (l *lock) renew(ctx context.Context) error {
	if l.id == 0 {
		return nil
	}
	_, err := l.check(ctx)
	return err
}

// release releases the lock, even if ctx is cancelled. If the release fails, the next import removes the lock.
func (l *lock) release(ctx context.Context) {
	if l != nil && l.id != 0 {
		_, _ = l.client.call(context.WithoutCancel(ctx), request{method: "unlock", args: l.args()})
	}
}

func (l *lock) args() thrift.Struct {
	return thrift.Struct{1: thrift.Struct{1: thrift.I64(l.id)}.Value()}
}

// listedLock is a lock in the metastore's listing. It may belong to any client.
type listedLock struct {
	agent, holder string
	acquired      bool
	renewed       time.Time // time of the last renewal, by the metastore's clock
}

// locks returns the locks of a table by their ids.
func (c *Client) locks(ctx context.Context, database, name string) (map[int64]listedLock, error) {
	filter := thrift.Struct{1: thrift.Text(database), 2: thrift.Text(name)}
	response, err := c.call(ctx, request{method: "show_locks", args: thrift.Struct{1: filter.Value()}, result: thrift.TypeStruct})
	all := map[int64]listedLock{}
	for value := range response.Struct()[1].List(thrift.TypeStruct) {
		f := value.Struct()
		all[f[1].Int()] = listedLock{
			agent: f[13].Text(), holder: firstLine(f[10].Text() + " on " + f[11].Text()),
			acquired: f[5].Int() == lockAcquired, renewed: time.UnixMilli(f[8].Int()),
		}
	}
	return all, err
}
