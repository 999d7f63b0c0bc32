package loss

import (
	"math"
	"time"
)

// This file holds when an expiry is planned. An access key can bring an object under a lifecycle rule: by a tag, by a
// copy onto itself, by another size or by a rename. So each member remembers when it was due before such a change.

// deadline is a time in seconds. The zero value is unknown, as in a member without a plan, and has passed.
type deadline uint32

const never deadline = math.MaxUint32

func deadlineAt(t time.Time) deadline { return deadline(min(max(t.Unix(), 1), int64(never))) }

func dueOf(it Item) deadline {
	if it.Due == nil {
		return never
	}
	if due, expires := it.Due(); expires {
		return deadlineAt(due)
	}
	return never
}

// planned returns when a member is due that the rules now remove at some time.
//
// SPEC: A change that makes a settled object expire sooner counts only after 35 days.
func (l *Look) planned(m *member, byRules deadline) deadline {
	if byRules >= m.Due || !l.hasSettledName(m) {
		return byRules
	}
	return min(m.Due, max(byRules, deadlineAt(time.UnixMilli(l.now).Add(Old))))
}

// Expire is Excuse for a name that a lifecycle rule removes, unless it was not due yet.
func (t *Tracker) Expire(name string, now time.Time) {
	t.unpack()
	hash := t.hash(name)
	for _, m := range t.members {
		if m.Name == hash && m.State == present && m.Due > deadlineAt(now) {
			return
		}
	}
	t.Excuse(name)
}
