package setupcmd

import (
	"context"
	"slices"

	"holdfast/app/setup"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/internal/visible"
)

// mostLinks is how many links to folders outside the sources are offered, and named.
const mostLinks = 10

// offerLinks asks about each such link, and keeps those that stay outside. A folder may be far larger than the vault, so Enter adds none.
func (s *installer) offerLinks(ctx context.Context) error {
	if !s.session.asks(true) {
		return nil
	}
	for _, link := range slices.Clone(s.plan.Links[:min(len(s.plan.Links), mostLinks)]) {
		s.session.say("\n%s is a link to %s. A backup stores only the link, unless you add it.", visible.Name(link.Path), visible.Name(link.Target))
		wanted, err := s.session.confirmOr(ctx, "Back up that folder too?", "no")
		if err != nil {
			return err
		}
		if !wanted {
			continue
		}
		if err := s.plan.AddSource(link.Path); err != nil {
			s.session.say("That is not possible: %v.", err)
			continue
		}
		s.plan.Links = slices.DeleteFunc(s.plan.Links, func(other setup.Link) bool { return other == link })
	}
	return nil
}

// nameLinks lists what is left of them.
func (s *installer) nameLinks() {
	all := s.plan.Links
	if len(all) == 0 {
		return
	}
	var commands []string
	for _, link := range all[:min(len(all), mostLinks)] {
		commands = append(commands, s.session.command("setup", shell.Quote(link.Path)))
	}
	text := remedy.Stepf("These links lead to folders outside your paths, whose content is NOT backed up.")
	if more := len(all) - len(commands); more > 0 {
		text = remedy.Stepf("%v So do %d more, which %v lists.", text, more, remedy.Command{"doctor"})
	}
	s.session.todo("links", s.session.Sprintf("%v To add one, run:", text), commands...)
}
