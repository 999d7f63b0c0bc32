//go:build slow

package years

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
)

// This file holds the people of the five years. An alarm makes one look at the status three days later, and do what that prints.

// late is how many days a person takes to act.
const late = 3

// person is the operator of a server, or the owner if that is nil.
type person struct{ at *server }

func (p person) String() string {
	if p.at == nil {
		return "the owner"
	}
	return "the operator of " + p.at.name
}

func (n *network) everyone() []person {
	all := []person{{}}
	for _, s := range n.up() {
		all = append(all, person{s})
	}
	return all
}

// hint is a concern of status, or an alert of node status. The kind of an alert is its category.
type hint struct{ clitest.Advice }

func (h hint) String() string { return string(h.Kind) + ": " + h.Advice.String() }

func (n *network) look(p person) (all []hint) {
	if p.at != nil {
		all = n.alertsOf(p.at)
	} else {
		all = n.ownersConcerns()
	}
	for _, h := range all {
		n.trace("%s reads %s", p, h)
	}
	return all
}

func (n *network) ownersConcerns() (all []hint) {
	status := n.status
	if status.out == "" {
		status = n.run(n.shop, "status", "--json")
	}
	for _, c := range status.reported.Concerns {
		all = append(all, hint{c})
	}
	return all
}

func (n *network) alertsOf(s *server) (all []hint) {
	var status struct {
		Alerts []struct{ Category, Severity, Text, Hint string }
	}
	for line := range strings.Lines(n.run(s.machine, "node", "status", "--json").out) {
		_ = json.Unmarshal([]byte(line), &status) // other messages need not fit
	}
	for _, a := range status.Alerts {
		if a.Category == "space" && strings.Contains(n.status.out, `"room_low"`) {
			continue // the owner will ask for what the vault needs
		}
		all = append(all, hint{clitest.Advice{Kind: concern.Kind(a.Category), Subject: a.Text, Urgent: a.Severity != "info", Plan: remedy.Plan{{Text: a.Hint}}}})
	}
	return all
}

// hear takes the messages of all routes.
func (n *network) hear() {
	for _, m := range n.inbox.take() {
		n.note("%s %s", m.from, m)
		if n.current == nil && m.Kind == "keep_rules_stuck" {
			n.opens(&replacement{fate: stranded})
		}
		if n.current == nil && m.isAboutRoom() && slices.ContainsFunc(n.past, func(r *replacement) bool { return r.fate == fillsUp }) {
			n.opens(&replacement{fate: fillsUp}) // again, since a drain has added no disk
		}
		switch {
		case strings.HasSuffix(m.Kind, "_recovered"), m.Kind == "drill_passed":
		case m.route == operator && strings.Contains(m.Message, "has stopped making backups"):
			// The job is weekly from its first day on, and a step of a quarter leaves backups out.
		case n.current == nil && slices.Contains([]string{"source_overdue", "request", "release"}, m.Kind):
			// A step of a quarter leaves backups out, and many snapshots expire at once.
		case n.current == nil && strings.Contains(m.Message, "bucket tax was emptied"): // by the shop's own work
		case n.current == nil:
			n.fail(quiet, "%s", m)
		case m.route == operator:
			n.willLook(person{n.server(m.from)})
		case m.route == guardian: // she waits for the owner's call
		default:
			n.willLook(person{})
		}
	}
}

func (m message) isAboutRoom() bool {
	return m.Kind == "room_low" || strings.Contains(m.Message, "warning: volume main has only")
}

// willLook has a person take the first step that the status prints, and come back as long as there is one.
func (n *network) willLook(p person) {
	n.plans(late, p.String()+" looks", func() {
		if p.at != nil && p.at.node == nil {
			return
		}
		for _, h := range n.look(p) {
			a := n.actFor(p, h)
			if a == nil && h.Urgent {
				n.fail(advice, "%s can take no step of %s", p, h)
			}
			if a.isAction() {
				n.noteAct(p, h)
				n.counting(n.tallyOf(a), a.do)
				n.willLook(p)
				return
			}
		}
	})
}

// noteAct ends the story if a hint is still there after it has been followed three times.
func (n *network) noteAct(p person, h hint) {
	n.note("%s acts on %s", p, h)
	n.current.acts[h.String()]++
	if n.current.acts[h.String()] > 3 {
		n.days = n.day
		n.fail(advice, "this leads nowhere: %s", h)
	}
}

// ownerTypes answers the command's questions with yes. The owner calls the guardians if it waits for them.
func (n *network) ownerTypes(command remedy.Command) {
	line := strings.Join(command, " ")
	args := strings.Fields(strings.ReplaceAll(line, "KIT", n.kit))
	isChange := strings.HasPrefix(line, "vault change")
	if isChange {
		args = append(args, "--yes")
	}
	r := n.run(n.shop, args...)
	switch {
	case strings.Contains(r.String(), "waiting:"):
		request := find(`request (\w{8})`, r.String())
		if slices.Contains(n.requests, request) {
			n.fail(advice, "the owner has fetched the kit too early: holdfast %s: %s", line, r)
		}
		n.requests = append(n.requests, request)
		n.callGuardians(request)
	case r.code != 0:
		n.fail(advice, "holdfast %s: %s", line, r)
	case isChange:
		n.readCharter()
		for _, s := range n.servers {
			s.forgot = false
		}
	}
}

// printKit makes a new paper. From then on, a recovery has only the addresses that are on it.
func (n *network) printKit(command remedy.Command) {
	page := filepath.Join(n.fresh("paper"), "kit.html")
	check(os.Mkdir(filepath.Dir(page), 0o700))
	n.ownerTypes(command[:slices.Index(command, "FILE")].With(page))
	address := regexp.MustCompile(`bootstrap: [\w/.]+\n?`)
	kit := address.ReplaceAllString(string(must(os.ReadFile(n.kit))), "")
	for _, line := range address.FindAllString(string(must(os.ReadFile(page))), -1) {
		kit += strings.TrimSpace(line) + "\n"
	}
	check(os.WriteFile(n.kit, []byte(kit), 0o600))
}

// callGuardians has two of them approve a request, if there are any.
func (n *network) callGuardians(request string) {
	if !n.guarded {
		return
	}
	t := n.tally
	n.plans(late, "the guardians approve "+request, func() {
		n.counting(t, func() {
			for _, name := range n.keyHolders()[:2] {
				n.do(n.path(name), "guardian", "approve", request, "--yes")
			}
		})
	})
}

// prepare has a spare shop join, unless there is one, and admits it.
func (n *network) prepare(r remedy.Remedy) {
	if !slices.ContainsFunc(n.up(), func(s *server) bool { return !slices.Contains(n.members, s.key) }) {
		n.addShop()
	}
	n.ownerTypes(r.Command)
}

func (n *network) addShop() *server {
	name := n.newcomers[0]
	n.newcomers = n.newcomers[1:]
	return n.addServer(name, name)
}

// inviteOne brings in a new shop, or another server of the same operator.
func (n *network) inviteOne() {
	switch r := n.current; {
	case r.added != nil:
	case n.savesKeys:
		r.added = n.addServer(filepath.Base(n.fresh(r.server.operator)), r.server.operator)
	default:
		r.added = n.addShop()
	}
}

// makeRoom has the named shops add a disk. The administrator adds a server.
func (n *network) makeRoom(r remedy.Remedy) {
	for _, name := range r.Names {
		if n.savesKeys {
			n.addServer(filepath.Base(n.fresh(name)), name)
		} else {
			n.addDisk(n.server(name))
		}
	}
}

func (n *network) addDisk(s *server) {
	n.do(s.machine, "node", "volume", "add", n.fresh(filepath.Join(filepath.Base(s.machine), "disk")), "--size", "1GB")
}

// handOver starts the drains. An operator whose node has nothing to move takes the hint's second way.
func (n *network) handOver(r remedy.Remedy) {
	for _, name := range r.Names {
		s := n.server(name)
		if strings.HasPrefix(n.do(s.machine, r.Command.With("--no-wait")...).out, "nothing has to move") {
			n.addDisk(s)
		}
	}
}

// reviveServer gives a dead server's saved keys to a new machine, which takes over its address.
func (n *network) reviveServer(s *server) {
	dead := s.machine
	s.machine = n.fresh(s.name)
	n.hosts[s.machine] = n.hosts[dead]
	check(os.MkdirAll(filepath.Join(s.machine, "home"), 0o700))
	n.do(s.machine, "node", "resume", "--saved-keys", s.saved)
	n.installService(s)
	s.forgot = true
}

func (n *network) installService(s *server) {
	n.typed = append(n.typed, []string{"node", "service", "install"})
	n.startNode(s)
}

// moveNode types node move, and then each command that it names. A folder stands for the new machine's name.
func (n *network) moveNode(s *server) {
	next := n.buyMachine(s.name)
	for args := []string{"node", "move", "--to", nodeDirOf(next)}; !slices.Contains(args, "--in"); {
		args = strings.Fields(find(`next: holdfast (node move .*)`, n.do(s.machine, args...).said))
		if slices.Contains(args, "--in") {
			n.scrap(s)
			s.machine = next
			n.do(s.machine, append(args, "--listen", n.hosts[next], "--no-service")...)
		}
	}
	n.startNode(s) // as the command would without that last flag
	n.saveKeys(s)
}

// leave types node leave. That command waits, so running it again counts as no further one.
func (n *network) leave(s *server) {
	r := n.do(s.machine, "node", "leave", "--no-wait")
	s.leaving = true
	switch {
	case n.savesKeys && strings.Contains(r.said, "holdfast node leave --cancel, and then holdfast node move --to HOST"):
		n.do(s.machine, "node", "leave", "--cancel")
		s.leaving = false
		n.moveNode(s)
	case strings.Contains(r.out, "safe to switch off:"):
		n.scrap(s)
		s.gone, n.acted = true, true
	default:
		n.plans(2*late, s.name+" leaves", func() { n.leave(s) })
	}
}
