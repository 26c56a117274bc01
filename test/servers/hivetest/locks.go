package hivetest

import (
	"slices"
	"time"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// Lock is an exclusive lock on a table. The oldest lock on each table counts as acquired, and the newer ones wait.
type Lock struct {
	ID                           int64
	Database, Table, User, Agent string
	Renewed                      time.Time
}

// Lock adds a lock, and returns its id.
func (m *Metastore) Lock(l Lock) int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.addLock(l)
}

// Unlock removes a lock.
func (m *Metastore) Unlock(id int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.removeLock(id)
}

// Locks returns all locks, the oldest first.
func (m *Metastore) Locks() []Lock {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.locks)
}

func (m *Metastore) addLock(l Lock) int64 {
	m.lastLock++
	l.ID = m.lastLock
	m.locks = append(m.locks, l)
	return l.ID
}

func (m *Metastore) removeLock(id int64) {
	m.locks = slices.DeleteFunc(m.locks, func(l Lock) bool { return l.ID == id })
}

func (m *Metastore) lockState(l Lock) thrift.Value {
	const acquired, waiting = 1, 2
	if slices.ContainsFunc(m.locks, func(other Lock) bool {
		return other.ID < l.ID && other.Database == l.Database && other.Table == l.Table
	}) {
		return thrift.I32(waiting)
	}
	return thrift.I32(acquired)
}

// lockResult handles the calls about locks, and returns the body of the reply. For an unknown method, it returns nil.
func (m *Metastore) lockResult(method string, request thrift.Struct) thrift.Struct {
	id := request[1].Int()
	switch method {
	case "lock":
		for component := range request[1].List(thrift.TypeStruct) {
			id = m.addLock(Lock{Database: component.Struct()[3].Text(), Table: component.Struct()[4].Text(), User: request[3].Text(), Agent: request[5].Text()})
		}
		fallthrough
	case "check_lock":
		n := slices.IndexFunc(m.locks, func(l Lock) bool { return l.ID == id })
		if n < 0 {
			return exception(3, "No such lock")
		}
		m.locks[n].Renewed = time.Now()
		return thrift.Struct{0: thrift.Struct{1: thrift.I64(id), 2: m.lockState(m.locks[n])}.Value()}
	case "unlock":
		m.removeLock(id)
		return thrift.Struct{}
	case "show_locks":
		var listed []thrift.Value
		for _, l := range m.locks {
			if l.Database == request[1].Text() && l.Table == request[2].Text() {
				listed = append(listed, thrift.Struct{
					1: thrift.I64(l.ID), 5: m.lockState(l), 8: thrift.I64(l.Renewed.UnixMilli()),
					10: thrift.Text(l.User), 11: thrift.Text("worker1"), 13: thrift.Text(l.Agent),
				}.Value())
			}
		}
		return thrift.Struct{0: thrift.Struct{1: thrift.List(thrift.TypeStruct, listed...)}.Value()}
	}
	return nil
}
