package web

import (
	"context"
	"net/http"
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
	t.change(func(v *taskView) { v.Lines = append(v.Lines[max(len(v.Lines)+1-mostLines, 0):], plainly(line)) })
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

// buttonWork is the work behind a button. Without an error, a zero concern means that the page itself shows the result.
type buttonWork func(context.Context, *task) (concern, error)

// act starts the work of a button and goes back to its page, which shows the template "outcome". A second press does
// nothing while the first is running. The work must not use the request.
func (s *Server) act(w http.ResponseWriter, r *http.Request, key taskKey, title phrase, work buttonWork) {
	s.begin(key, title, work)
	s.goBack(w, r)
}

// begin is start for work that can fail.
func (s *Server) begin(key taskKey, title phrase, work buttonWork) bool {
	t := &task{view: taskView{Title: title}}
	return s.start(key, t, func(ctx context.Context) concern {
		result, err := work(ctx, t)
		if err != nil {
			t.log(err.Error())
			return concern{Tone: bad, Text: explain(err)}
		}
		return result
	})
}

// latest returns the task of a kind that was started last, among those with some names or else among all.
func (s *Server) latest(kind string, names ...string) (last *taskView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, t := range s.tasks {
		if key.kind != kind || len(names) > 0 && !slices.Contains(names, key.name) {
			continue
		}
		if v := t.snapshot(); last == nil || v.Started.After(last.Started) {
			last = v
		}
	}
	return last
}

// refusal is the result of a step that was not taken, as for a mistyped answer.
func refusal(text phrase) (concern, error) {
	text.refuses = true
	return concern{Tone: bad, Text: text}, nil
}

// IsRefusal reports whether nothing was tried. That is no alarm, so it is not red.
func (c concern) IsRefusal() bool { return c.Text.refuses }
