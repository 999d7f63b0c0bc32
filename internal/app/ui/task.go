package ui

import (
	"context"
	"slices"
	"sync"
	"time"

	"holdfast/internal/webpage"
)

// mostLines is how many of its last lines a task keeps.
const mostLines = 200

// taskKey names work of which only one runs at a time.
type taskKey struct{ kind, name string }

// task is work that a button has started. It goes on without the page, and the last one of each key is kept.
type task struct {
	mu      sync.Mutex
	view    taskView
	counted func() int64 // the bytes that are done; nil if the work reports them
}

// taskView is the view model of the template "task".
type taskView struct {
	Title       phrase
	Started     time.Time
	Running     bool
	Done, Total int64 // bytes; the total is 0 if it is not known
	Result      concern
	Lines       []string
	Unfolded    bool // the lines are needed to understand the result
}

// Percent is how much is done.
func (v taskView) Percent() float64 { return webpage.Part(v.Done, v.Total) }

func (t *task) change(f func(*taskView)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f(&t.view)
}

func (t *task) log(line string) {
	t.change(func(v *taskView) { v.Lines = append(v.Lines[max(len(v.Lines)+1-mostLines, 0):], foreign(line)) })
}

func (t *task) snapshot() *taskView {
	t.mu.Lock()
	defer t.mu.Unlock()
	v := t.view
	if v.Lines = slices.Clone(v.Lines); t.counted != nil {
		v.Done = t.counted()
	}
	return &v
}

// start runs work in the background; false if work with that key is still running.
func (s *Server) start(key taskKey, t *task, work func(context.Context) concern) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.tasks[key]; old != nil && old.snapshot().Running {
		return false
	}
	t.view.Started, t.view.Running, s.tasks[key] = s.now(), true, t
	return s.work.Go(key.kind, func(ctx context.Context) error {
		result := work(ctx)
		t.change(func(v *taskView) { v.Running, v.Result = false, result })
		return nil
	})
}

// task returns the last work with a key; nil if there was none.
func (s *Server) task(key taskKey) *taskView {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.tasks[key]; t != nil {
		return t.snapshot()
	}
	return nil
}
