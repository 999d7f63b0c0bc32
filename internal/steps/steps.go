package steps

import (
	"context"
	"sync/atomic"
)

// Step is one part of some work, such as the renewal of all locks. Add, Set and Done are safe for concurrent use.
type Step struct {
	Name  string // a verb
	Unit  string // what is counted, in the singular
	Total int64  // 0 if it is not known

	done atomic.Int64
	end  func()
}

// Show is called when a step begins. The function that it returns is called when the step ends.
type Show func(*Step) (end func())

type showKey struct{}

// With returns a context whose steps are shown.
func With(ctx context.Context, show Show) context.Context {
	return context.WithValue(ctx, showKey{}, show)
}

// Begin starts a step. The caller ends it before it begins the next one.
func Begin(ctx context.Context, name, unit string, total int64) *Step {
	s := &Step{Name: name, Unit: unit, Total: total, end: func() {}}
	if show, isShown := ctx.Value(showKey{}).(Show); isShown {
		s.end = show(s)
	}
	return s
}

// Add counts some more units as done. A nil step counts nothing.
func (s *Step) Add(units int64) {
	if s != nil {
		s.done.Add(units)
	}
}

// Set says how many units are done.
func (s *Step) Set(units int64) { s.done.Store(units) }

// Done returns how many units are done.
func (s *Step) Done() int64 { return s.done.Load() }

// End ends the step, whether it is complete or not. It is called once.
func (s *Step) End() { s.end() }
