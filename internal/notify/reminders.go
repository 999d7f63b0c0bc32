package notify

import (
	"maps"
	"slices"
	"time"
)

// When a lasting condition is sent again, and when its end is.
const (
	remindUrgent = 24 * time.Hour
	remindOthers = 7 * 24 * time.Hour
	relapseTime  = 24 * time.Hour // a condition that returns within this time is unsteady
	steadyTime   = time.Hour      // the end of an unsteady condition is sent after this time without it
)

// Condition is a fault that lasts, such as a full disk.
type Condition struct {
	Key     string // the same for as long as the fault is
	Urgent  bool
	Text    string
	Subject string        // the part of Text that is sent again when the fault has ended
	Once    bool          // it gets no reminder, and its end is not sent
	Wait    time.Duration // how long it must stand before it is first sent

	// Occasion names one occurrence of a fault that comes in separate events, such as a failed run. Each new
	// occasion is sent at once, and so is the fault's end. The same occasion gets no reminder.
	Occasion string
}

// Notice is a message that is due.
type Notice struct {
	Condition
	Over     bool      // the condition has ended
	Reminder bool      // it was sent before
	Since    time.Time // when it was first sent
}

// Reminders is what one route has been told, by key. It does no I/O, and marshals as JSON.
type Reminders map[string]reminder

type reminder struct {
	Text     string    `json:"text"`
	Subject  string    `json:"subject,omitempty"` // missing in the records of release 1.6 and before
	Occasion string    `json:"occasion,omitempty"`
	Urgent   bool      `json:"urgent,omitempty"`
	Once     bool      `json:"once,omitempty"`
	Since    time.Time `json:"since"`
	Sent     time.Time `json:"sent"`           // zero while it waits to be sent for the first time
	Over     bool      `json:"over,omitempty"` // its end was sent
	Unsteady bool      `json:"unsteady,omitempty"`
	Waiting  time.Time `json:"waiting,omitzero"` // since when it stands without having been sent
	Gone     time.Time `json:"gone,omitzero"`    // since when it is absent; zero while it stands
}

// Due returns what to send, given the conditions that stand, the most urgent first. Judged reports whether
// a condition would be in that list if it stood; otherwise its end is not due. A notice stays due until it is passed to Sent.
func (r Reminders) Due(standing []Condition, judged func(key string) bool, now time.Time) (due []Notice) {
	stands := map[string]bool{}
	for _, c := range standing {
		if stands[c.Key] {
			continue
		}
		stands[c.Key] = true
		if n, ok := r.noticeOf(c, now); ok {
			due = append(due, n)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(r)) {
		if told := r[key]; r.observe(key, stands[key], judged(key), now) {
			due = append(due, Notice{Condition: Condition{Key: key, Urgent: told.Urgent, Text: told.Text, Subject: told.Subject}, Over: true, Since: told.Since})
		}
	}
	return due
}

// noticeOf returns the notice that is due for a condition that stands, and starts its waiting time.
func (r Reminders) noticeOf(c Condition, now time.Time) (n Notice, due bool) {
	told, pause := r[c.Key], remindOthers
	if c.Occasion != "" {
		return Notice{Condition: c, Since: now}, told.Occasion != c.Occasion
	}
	if c.Urgent {
		pause = remindUrgent
	}
	if told.open() && (!c.Urgent || told.Urgent) && (c.Once || !told.Once) {
		// A clock that was ahead must not silence it.
		return Notice{Condition: c, Reminder: true, Since: told.Since}, !c.Once && now.Sub(told.Sent).Abs() >= pause
	}
	if c.Wait == 0 {
		return Notice{Condition: c, Since: now}, true
	}
	if told.Waiting.IsZero() {
		told.Waiting = now
		r[c.Key] = told
	}
	return Notice{Condition: c, Since: told.Waiting}, now.Sub(told.Waiting).Abs() >= c.Wait
}

// open reports whether the route was told of the condition, and not of its end.
func (r reminder) open() bool { return !r.Sent.IsZero() && !r.Over }

// observe notes whether a condition stands, and reports whether its end is due. A check that has not judged it
// neither starts nor interrupts its absence.
func (r Reminders) observe(key string, stands, judged bool, now time.Time) bool {
	told := r[key]
	isGone := judged && !stands
	switch {
	case stands:
		told.Gone = time.Time{}
	case isGone && told.Gone.IsZero():
		told.Gone, told.Waiting = now, time.Time{}
	}
	r[key] = told
	absent := now.Sub(told.Gone).Abs()
	switch {
	case !told.open():
		if told.Waiting.IsZero() && (told.Sent.IsZero() || now.Sub(told.Sent).Abs() > relapseTime) {
			delete(r, key)
		}
		return false
	case told.Once:
		if isGone && absent >= remindOthers {
			delete(r, key)
		}
		return false
	}
	endsAtOnce := !told.Unsteady || told.Occasion != ""
	return isGone && (endsAtOnce || absent >= steadyTime)
}

// SentAt returns when the route was last told of a condition, or of its end; zero for never.
func (r Reminders) SentAt(key string) time.Time { return r[key].Sent }

// Sent notes that the route has accepted a notice.
func (r Reminders) Sent(n Notice, now time.Time) {
	before := r[n.Key]
	r[n.Key] = reminder{
		Text: n.Text, Subject: n.Subject, Occasion: n.Occasion, Urgent: n.Urgent, Once: n.Once, Since: n.Since, Sent: now, Over: n.Over,
		Unsteady: before.Over || before.Unsteady && !n.Reminder,
	}
}
