package web

import "strings"

// subject is something that this machine has, with its headline.
type subject struct {
	group    string // the key of its title in the side bar
	url      string
	name     phrase
	headline verdictView
}

// subjects lists all that this machine has.
func (s *Server) subjects() (all []subject) {
	names, _ := s.names() // the first page says why
	for _, name := range names {
		v := s.vault(name)
		all = append(all, subject{"side_vaults", v.url + "/", say("as_is", "text", name), s.verdictOf(v, s.know(v))})
	}
	wards, damaged := s.wards()
	for _, g := range wards {
		all = append(all, subject{"side_guarded", g.url + "/", say("as_is", "text", g.Name), s.docketOf(g).verdict(g)})
	}
	if len(wards) > 0 || damaged != nil || len(s.people().Pending()) > 0 {
		invitations := subject{group: "side_guarded", url: s.root() + "/guard", name: say("side_invitations")}
		if damaged != nil {
			invitations.headline = judge(outcome{claim: concern{Tone: watch, Text: say("guardian_trouble")}})
		}
		all = append(all, invitations)
	}
	if s.hasNode() {
		all = append(all, subject{"side_machine", s.root() + "/node", say("node_title"), s.nodeView(0).verdictView})
	}
	if s.keepsCopies() {
		all = append(all, subject{"side_machine", s.root() + "/kept", say("kept_title"), s.keptView(0).verdictView})
	}
	return append(all, subject{group: "side_machine", url: s.root() + "/start", name: say("side_start")})
}

// sideBar keeps only the alarms for a page that is not renewed: it would still call a vault safe or empty a week later.
func (s *Server) sideBar(p page) (groups []linkGroup) {
	for _, one := range s.subjects() {
		if len(groups) == 0 || groups[len(groups)-1].Title.Key != one.group {
			groups = append(groups, linkGroup{Title: say(one.group)})
		}
		l := link{URL: one.url, Text: one.name, Current: strings.TrimSuffix(one.url, "/") == p.Place}
		if p.Live > 0 || one.headline.Mark.Tone.IsAlarm() {
			l.Mark = one.headline.Mark
		}
		group := &groups[len(groups)-1]
		group.Links = append(group.Links, l)
	}
	return groups
}
