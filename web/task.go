package web

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"holdfast/app/messages"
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

	vault  *vaultState // that it works on; may be nil
	fields []input     // of the form that has started it
}

// taskView is the view model of the template "task".
type taskView struct {
	Title       phrase
	Started     time.Time
	Running     bool
	Done, Total int64       // bytes; the total is 0 if it is not known
	Result      verdictView // the outcome as it is judged now; zero while the task runs
	Lines       []string
	Unfolded    bool       // the lines are needed to understand the result
	Commands    []copyLine // that follow the result

	outcome
	ended time.Time
	steps []messages.NextStep
}

// Percent is how much is done.
func (v taskView) Percent() float64 { return webpage.Part(v.Done, v.Total) }

func (t *task) change(f func(*taskView)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f(&t.view)
}

// unfold shows the lines, which are needed to understand the result.
func (t *task) unfold() { t.change(func(v *taskView) { v.Unfolded = true }) }

func (t *task) log(line string) {
	if line == "" {
		return
	}
	t.change(func(v *taskView) { v.Lines = append(v.Lines[max(len(v.Lines)+1-mostLines, 0):], foreign(line)) })
}

func (t *task) snapshot() *taskView {
	t.mu.Lock()
	defer t.mu.Unlock()
	v := t.view
	v.Lines, v.warnings = slices.Clone(v.Lines), slices.Clone(v.warnings)
	if t.counted != nil {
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
		t.change(func(v *taskView) { v.Running, v.claim, v.ended = false, result, s.now() })
		return nil
	})
}

func (s *Server) hasRunningTask() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range s.tasks {
		if t.snapshot().Running {
			return true
		}
	}
	return false
}

// task returns the last work with a key; nil if there was none.
func (s *Server) task(key taskKey) *taskView {
	s.mu.Lock()
	t := s.tasks[key]
	s.mu.Unlock()
	return s.outcomeOf(t)
}

// outcomeOf returns a task as it is shown now; nil for nil. The present concerns are those of its vault, or else of
// the whole machine.
func (s *Server) outcomeOf(t *task) *taskView {
	if t == nil {
		return nil
	}
	view := t.snapshot()
	if view.Running {
		return view
	}
	if t.vault == nil {
		for _, one := range s.subjects() {
			view.outcome = view.beside(one.headline)
		}
	} else {
		v := s.vault(t.vault.name) // a move gives the name to another vault
		view.outcome = view.beside(s.verdictOf(v, s.know(v)))
	}
	view.Result = judge(view.outcome)
	return view
}

// buttonWork is the work behind a button. Without an error, a zero concern means that the page itself shows the result.
type buttonWork func(context.Context, *task) (concern, error)

// act starts the work of a button and goes back to its page, which shows the template "outcome". A second press does
// nothing while the first is running. The work must not use the request.
func (s *Server) act(w http.ResponseWriter, r *http.Request, key taskKey, title phrase, work buttonWork) {
	s.begin(key, &task{view: taskView{Title: title}}, work)
	s.goBack(w, r)
}

// begin is start for work that can fail.
func (s *Server) begin(key taskKey, t *task, work buttonWork) bool {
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
func (s *Server) latest(kind string, names ...string) *taskView {
	var last *task
	s.mu.Lock()
	for key, t := range s.tasks {
		isNamed := len(names) == 0 || slices.Contains(names, key.name)
		isNewer := last == nil || t.snapshot().Started.After(last.snapshot().Started)
		if key.kind == kind && isNamed && isNewer {
			last = t
		}
	}
	s.mu.Unlock()
	return s.outcomeOf(last)
}
