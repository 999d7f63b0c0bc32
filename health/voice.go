package health

import (
	"slices"
	"strings"

	"holdfast/health/newstext"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/vault/jobs"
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

// WithoutStaleAdvice takes the steps for a faulty disk out of a job's alarm once all disks work. It is for a terminal.
func (f Facts) WithoutStaleAdvice(c concern.Concern) concern.Concern {
	at := slices.IndexFunc(f.Jobs, func(s jobs.State) bool { return s.Name == c.Key })
	if c.Kind != JobFailed || at < 0 {
		return c
	}
	s, disksWork := f.Jobs[at], f.Store.Alone && !f.Store.HasFault()
	cause, hasAdvice := strings.CutSuffix(s.Error, s.DiskAdvice)
	isStale := disksWork && s.DiskAdvice != ""
	if hasAdvice && isStale {
		s.Error = cause + "; the store's disks work again"
		c.Subject = JobText(s)
	}
	return c
}

// WithNames puts the names of friends in place of their addresses, for a terminal of this machine. JSON and alarm routes
// keep the addresses: a name may change, and an empty machine knows none. So does a step that recovers lost data.
func (f Facts) WithNames(c concern.Concern) concern.Concern {
	if c.Kind == KitLacksPlace {
		return f.withPlacesNamed(c)
	}
	for _, friend := range f.Copies {
		switch {
		case friend.Name == "", c.Kind == OffsiteMoved: // that step has the new address for the kit
		case c.Key == friend.ID:
			c = c.Each(func(line remedy.Command) remedy.Command { return line.Replace(friend.Address, friend.Name) })
		}
	}
	return c
}

// withPlacesNamed is WithNames for KitLacksPlace. After a comma, a friend's address would seem to explain the place before it.
func (f Facts) withPlacesNamed(c concern.Concern) concern.Concern {
	places, hasFriend := slices.Clone(f.NotOnPaper), false
	for _, friend := range f.Copies {
		at := slices.Index(places, friend.Address)
		if at >= 0 && friend.Name != "" {
			places[at], hasFriend = "the address of "+friend.Name, true
		}
	}
	c.Subject = "the paper kit lacks " + strings.Join(places, " and ")
	switch several := len(places) > 1; {
	case several && hasFriend:
		c = c.With(remedy.Stepf("write them there, with the address from %v, then: %v", remedy.Command{"offsite", "list", "--verbose"}, remedy.Command{"vault", "paper", "--noted"}))
	case several:
		c = c.With(remedy.Stepf("write them there, then: %v", remedy.Command{"vault", "paper", "--noted"}))
	case hasFriend:
		c = c.With(remedy.Stepf("copy it from %v, then: %v", remedy.Command{"offsite", "list", "--verbose"}, remedy.Command{"vault", "paper", "--noted"}))
	}
	return c
}
