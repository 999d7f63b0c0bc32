package concern

import (
	"fmt"
	"strings"
	"time"

	"holdfast/internal/notify"
	"holdfast/internal/typed"
)

// Notice is a message about a concern that is due on a route.
type Notice struct {
	Concern
	Over     bool      // it has ended; Subject is as the route last had it
	Reminder bool      // the route has had it before
	Since    time.Time // when it was first found
}

// Text words the notice. It begins with the subject, which becomes that of a mail, unless the concern has ended.
func (n Notice) Text() string {
	c := n.Concern
	switch {
	case n.Over && n.Kind.endsByAnswer():
		return fmt.Sprintf("ENDED: the alarm of %s no longer waits for an answer; it was: %s", typed.FormatTime(n.Since), c.Subject)
	case n.Over:
		return fmt.Sprintf("RECOVERED from the alarm of %s: %s", typed.FormatTime(n.Since), c.Subject)
	case n.Reminder || n.Wait > 0:
		c.Subject += "; this has lasted since " + typed.FormatTime(n.Since)
	}
	return c.String()
}

// endsByAnswer reports whether a person can end an alarm of this kind without the data coming back.
func (k Kind) endsByAnswer() bool {
	return strings.HasSuffix(string(k), "_loss") || k == "locks_dropped" || k == "foreign_snapshot"
}

// Condition returns the concern as notify.Reminders takes it. Its key leaves out the severity, so that a
// concern that gets worse has not ended.
func (c Concern) Condition() notify.Condition {
	return notify.Condition{
		Key: string(c.Kind) + " " + c.Key, Text: c.String(), Subject: c.Subject, Urgent: c.Severity == Critical, Once: c.Severity == Note,
		Wait: c.Wait, Occasion: c.Occasion,
	}
}

// kindOf returns the kind in the key of a condition.
func kindOf(key string) Kind {
	kind, _, _ := strings.Cut(key, " ")
	return Kind(kind)
}

// noticeOf is the reverse of Condition. A concern that has ended is known only from its record.
func noticeOf(due notify.Notice, standing []Concern) Notice {
	n := Notice{Over: due.Over, Reminder: due.Reminder, Since: due.Since}
	for _, c := range standing {
		if c.Condition().Key == due.Key {
			n.Concern = c
			return n
		}
	}
	n.Kind, n.Severity = kindOf(due.Key), Warning
	if due.Urgent {
		n.Severity = Critical
	}
	_, n.Key, _ = strings.Cut(due.Key, " ")
	n.Subject = due.Subject
	if n.Subject == "" { // an earlier release has recorded only the whole text
		n.Subject, _, _ = strings.Cut(due.Text, nextSeparator)
	}
	return n
}
