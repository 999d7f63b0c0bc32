package snapshot

import "sync"

// Reporter hands events to one function, one at a time.
type Reporter struct {
	mu sync.Mutex
	f  func(Event)

	onlyReading bool // drop the events that the first pass has told already
}

// NewReporter returns a reporter that calls f, which may be nil.
func NewReporter(f func(Event)) Reporter { return Reporter{f: f} }

// IsHeard reports whether a function takes the events.
func (r *Reporter) IsHeard() bool { return r.f != nil }

// KeepToReading drops from now on the events that the first pass of a backup has told already.
func (r *Reporter) KeepToReading() { r.onlyReading = true }

// Tell hands over one event.
func (r *Reporter) Tell(e Event) { r.TellOf(false, e) }

// TellOf is tell for an item that may be new since the pass before. The event of a new item is never dropped.
func (r *Reporter) TellOf(isNew bool, e Event) {
	if r.f == nil {
		return
	}
	if r.onlyReading && !isNew && !e.isOfReading() {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.f(e)
}

// isOfReading reports whether an event begins or ends the reading of a file.
func (e Event) isOfReading() bool {
	return e.Type == File && e.Action != Unchanged && e.Action != Compared && e.Action != Excluded
}
