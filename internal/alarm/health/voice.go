package health

import (
	"slices"
	"strings"

	"holdfast/internal/alarm/newstext"
	"holdfast/internal/concern"
	"holdfast/internal/system/shell"
)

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

// WithNames puts the names of friends in place of their addresses, for a terminal of this machine. JSON and alarm routes
// keep the addresses: a name may change, and an empty machine knows none. So does a step that recovers lost data.
func (f Facts) WithNames(c concern.Concern) concern.Concern {
	for _, friend := range f.Copies {
		switch {
		case friend.Name == "", c.Kind == OffsiteMoved: // that step has the new address for the kit
		case c.Kind == KitLacksPlace && slices.Contains(f.NotOnPaper, friend.Address):
			c.Subject = strings.Replace(c.Subject, friend.Address, "the address of "+friend.Name, 1)
			c.Next = "copy it from holdfast offsite list --verbose, then: holdfast vault paper --noted"
		case c.Key == friend.ID:
			c.Next = strings.ReplaceAll(c.Next, shell.Quote(friend.Address), shell.Quote(friend.Name))
		}
	}
	return c
}
