package tasks

import (
	"context"
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Status is the status of a task.
type Status string

// The statuses.
const (
	// Waiting means that no node is working on the task, possibly after a failed attempt. A task that is only a few seconds old can
	// also have this status.
	Waiting Status = "waiting"
	// Running is a task that a node works on.
	Running Status = "running"
	// Done is a finished task.
	Done Status = "done"
	// Cancelled is a task that was cancelled before it finished.
	Cancelled Status = "cancelled"
)

// Statuses returns all statuses, in the order of a task's life.
func Statuses() []Status {
	return []Status{Waiting, Running, Done, Cancelled}
}

var statuses = map[state.TaskStatus]Status{
	state.TaskStatus_TASK_STATUS_WAITING:   Waiting,
	state.TaskStatus_TASK_STATUS_RUNNING:   Running,
	state.TaskStatus_TASK_STATUS_DONE:      Done,
	state.TaskStatus_TASK_STATUS_CANCELLED: Cancelled,
}

// Info is a task as operators see it.
type Info struct {
	// ID is a UUID.
	ID        string
	Kind      string
	Status    Status
	Created   time.Time
	Principal string
	Warehouse string
	// Namespace and Name identify the object that the task works on, as of the task's creation.
	Namespace []string
	Name      string
	Input     []byte
	// Node is the node that is running the task or is about to start it, or "".
	Node string
	// Failures counts the failed attempts; LastError is the reason of the last one.
	Failures  int
	LastError string
	// RetryAt is when the next attempt may begin; zero means at once.
	RetryAt time.Time
	// FilesDeleted, FilesKept and FilesLeft are counts so far.
	FilesDeleted, FilesKept, FilesLeft uint64
	// Step and Results are the progress of a maintenance run.
	Step    string
	Results []*state.JobResult
	// Finished is zero for an unfinished task.
	Finished time.Time
	Index    uint64
}

// List is a page of tasks, the oldest first.
type List struct {
	Tasks []Info
	Next  string // "" on the last page
	Index uint64
}

// Count counts the tasks in a state by status.
func Count(v *state.View) (map[Status]int, error) {
	counts := make(map[Status]int, len(statuses))
	for _, status := range statuses {
		counts[status] = 0
	}
	for e, err := range state.All[state.Task](v, state.SpaceRange(state.SpaceTask)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		counts[statuses[e.Record.Status]]++
	}
	return counts, nil
}

// List returns the tasks that have the given status. If status is "", List returns all tasks.
func (q *Queue) List(ctx context.Context, read ledger.Read, status Status, page ledger.Page) (*List, error) {
	v, err := q.ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	list := &List{Tasks: []Info{}, Index: v.Index}
	list.Next, err = ledger.ScanPage(v, state.SpaceRange(state.SpaceTask), page, func(_ []byte, value state.Value) (func(), error) {
		task := &state.Task{}
		if err := state.Decode(value, task); err != nil {
			return nil, err
		}
		info := infoOf(task, v.Index)
		if status != "" && info.Status != status {
			return nil, nil
		}
		return func() { list.Tasks = append(list.Tasks, info) }, nil
	})
	if err != nil {
		return nil, err
	}
	return list, nil
}

// Get returns one task.
func (q *Queue) Get(ctx context.Context, read ledger.Read, id string) (*Info, error) {
	v, err := q.ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	task, _, err := findTask(v, id)
	if err != nil {
		return nil, err
	}
	info := infoOf(task, v.Index)
	return &info, nil
}

func infoOf(task *state.Task, index uint64) Info {
	return Info{
		ID: idText(task.Id), Kind: task.Kind, Status: statuses[task.Status], Created: state.Time(task.CreatedMs),
		Principal: task.Principal, Warehouse: task.Warehouse, Namespace: task.Namespace, Name: task.Name, Input: task.Input,
		Node: task.GetLease().GetNode(), Failures: int(task.Failures), LastError: task.LastError, RetryAt: state.Time(task.RetryMs),
		FilesDeleted: task.GetProgress().GetFilesDeleted(), FilesKept: task.GetProgress().GetFilesKept(), FilesLeft: task.GetProgress().GetFilesLeft(),
		Step: task.GetProgress().GetStep(), Results: task.GetProgress().GetResults(),
		Finished: state.Time(task.FinishedMs), Index: index,
	}
}

// IDOf returns a task's id as users see it.
func IDOf(task *state.Task) string { return idText(task.Id) }

// idText returns a task's id as text.
func idText(id []byte) string {
	if parsed, err := uuid.FromBytes(id); err == nil {
		return parsed.String()
	}
	return fmt.Sprintf("%x", id)
}

func parseID(id string) ([]byte, error) {
	parsed, err := uuid.Parse(id)
	if err != nil {
		return nil, noSuchTask(id)
	}
	return parsed[:], nil
}

func findTask(v *state.View, id string) (*state.Task, uint64, error) {
	parsed, err := parseID(id)
	if err != nil {
		return nil, 0, err
	}
	task, revision, ok, err := v.Task(parsed)
	if err != nil {
		return nil, 0, ledger.Unreadable(err)
	}
	if !ok {
		return nil, 0, noSuchTask(id)
	}
	return task, revision, nil
}

func noSuchTask(id string) error {
	const maxIDBytes = 256
	return ledger.Refuse(ledger.KindNoSuchTask, "Task does not exist: %s", Shorten(id, maxIDBytes))
}
