package health

import "holdfast/internal/alarm/newstext"

// Voice words the vault's news for a person at this machine.
func (f Facts) Voice() newstext.Voice { return newstext.Voice{Store: f.Store, Own: f.own} }

// UnreadLines is the subject of UnreadEvents for a person, who reads one line for each act of this machine.
func (f Facts) UnreadLines() string {
	lines := f.Voice().Lines(f.Unread)
	f.Unread = nil
	for _, line := range lines {
		f.Unread = append(f.Unread, line.News)
	}
	return f.unreadText()
}
