package maintenance_test

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/tasks"
)

// This file adds a kind of task by the checklist in internal/tasks/DESIGN.md. The task deletes one file after a delay.

const kindDeleteLater = "delete-later"

// deleteLater is the kind: steps 1 to 3.
func deleteLater(store maintenance.Store) tasks.Kind {
	return tasks.Kind{
		Name: kindDeleteLater,
		Run: func(ctx context.Context, attempt *tasks.Attempt) error {
			var file wrapperspb.StringValue
			if err := proto.Unmarshal(attempt.Task.Input, &file); err != nil {
				return err
			}
			if err := attempt.Guard(ctx, func(ctx context.Context) error { return store.DeleteMany(ctx, []string{file.Value}) }); err != nil {
				return err
			}
			attempt.Progress(func(p *state.TaskProgress) { p.FilesDeleted = 1 })
			return nil
		},
		Release: func(task *state.Task, busyUntilMs uint64) []*command.Write {
			if busyUntilMs != 0 {
				return []*command.Write{command.PutExpiring(holdKey(task), nil, busyUntilMs)}
			}
			return []*command.Write{command.DeleteKey(holdKey(task))}
		},
	}
}

// holdKey keeps tables from being registered in the folder of the task's file.
func holdKey(task *state.Task) []byte { return state.PurgeKey(task.Name, task.Id) }

// planDeleteLater creates a task: step 5.
func planDeleteLater(queue *tasks.Queue, p *ledger.Plan, folder, file string, at time.Time) error {
	input, err := state.Encode(wrapperspb.String(file))
	if err != nil {
		return err
	}
	task := &state.Task{Kind: kindDeleteLater, Name: folder, Input: input, RetryMs: uint64(at.UnixMilli())}
	if err := queue.Add(p, task); err != nil {
		return err
	}
	p.Write(command.PutValue(holdKey(task), nil))
	return nil
}

func TestNewKindOfTask(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		l := ledger.New(s.log, ledger.Options{})
		queue := tasks.NewQueue(l, "a")
		queue.Register(maintenance.Purge{}.Kind(), deleteLater(s.store)) // step 4
		runner, err := queue.Start(tasks.Options{Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := runner.Stop(t.Context()); err != nil {
				t.Error(err)
			}
		}()
		create := func(name string) string {
			file := s.write(s.root+"/later/"+name, nil)
			_, err := l.Transact(t.Context(), ledger.Change{}.On([]byte(file)), func(_ context.Context, p *ledger.Plan) error {
				return planDeleteLater(queue, p, s.root+"/later", file, time.Now().Add(time.Minute))
			})
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
			return file
		}
		stays := create("stays")
		if i, err := queue.Cancel(t.Context(), ledger.Change{}, s.task().ID); err != nil || i.Status != tasks.Cancelled {
			t.Fatalf("cancelled: %+v, %v", i, err)
		}
		goes := create("goes")
		time.Sleep(58 * time.Second)
		s.wantFiles([]string{stays, goes})
		if i := s.task(); i.Kind != kindDeleteLater || i.Status != tasks.Waiting || time.Until(i.RetryAt) != time.Second {
			t.Errorf("before its time the task is %+v", i)
		}
		if i := s.awaitDone(); i.FilesDeleted != 1 {
			t.Errorf("the task ended as %+v", i)
		}
		s.wantFiles([]string{stays})
		v, err := s.log.State()
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		if free, err := v.Empty(state.PurgesBelow(s.root)); err != nil || !free {
			t.Errorf("the folder is still held; %v", err)
		}
	})
}
