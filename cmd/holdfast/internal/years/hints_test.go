//go:build slow

package years

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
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

// hint is a concern of status, or an alert of node status.
type hint struct {
	kind, text, next string
	urgent           bool
}

func (h hint) String() string { return h.kind + ": " + h.text + "; next: " + h.next }

func (n *network) look(p person) (all []hint) {
	var status struct {
		Concerns []struct{ Kind, Severity, Subject, Next string }
		Alerts   []struct{ Category, Severity, Text, Hint string }
	}
	out := n.status.out
	if p.at != nil {
		out = n.run(p.at.machine, "node", "status", "--json").out
	} else if out == "" {
		out = n.run(n.shop, "status", "--json").out
	}
	for line := range strings.Lines(out) {
		_ = json.Unmarshal([]byte(line), &status) // other messages need not fit
	}
	for _, c := range status.Concerns {
		all = append(all, hint{c.Kind, c.Subject, c.Next, c.Severity != "note"})
	}
	for _, a := range status.Alerts {
		if a.Category == "space" && strings.Contains(n.status.out, `"room_low"`) {
			continue // the owner will ask for what the vault needs
		}
		all = append(all, hint{a.Category, a.Text, a.Hint, a.Severity != "info"})
	}
	for _, h := range all {
		n.trace("%s reads %s", p, h)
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
			step := n.stepFor(h)
			if step == nil && h.urgent {
				n.fail(advice, "%s does not know what to do about %s", p, h)
			}
			if step.isAction() {
				n.noteAct(p, h)
				n.counting(n.tallyOf(step), func() { step.take(p, h) })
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

// remedy is a printed step that the people understand.
type remedy struct {
	pattern string
	follow  func(p person, words []string) // nil if it is to wait
	upkeep  bool                           // the vault is whole without it
}

// isAction is false for a step that is to wait, and for nil.
func (r *remedy) isAction() bool { return r != nil && r.follow != nil }

func (r *remedy) take(p person, h hint) {
	if r.isAction() {
		r.follow(p, regexp.MustCompile(r.pattern).FindStringSubmatch(h.String()))
	}
}

func (n *network) stepFor(h hint) *remedy {
	for _, r := range n.remedies() {
		if regexp.MustCompile(r.pattern).MatchString(h.String()) {
			return &r
		}
	}
	return nil
}

const askToDrain = `ask ([\w, ]+) to hand data to an emptier server: holdfast (node drain --down-to [\w.]+)`

func (n *network) remedies() []remedy {
	typeIt := func(_ person, words []string) { n.ownerTypes(words[1]) }
	return []remedy{
		{pattern: `holdfast (forget ` + command + `)`, follow: typeIt, upkeep: true},
		{pattern: `if it is intended, the owner completes it: holdfast (` + command + `)`, follow: typeIt},
		{pattern: `^deletion_unread.*if it is intended: holdfast (news --seen)`, follow: typeIt, upkeep: true},
		{pattern: `print a new one: holdfast (vault paper --phrase-file KIT --page) FILE`, follow: n.printKit, upkeep: true},
		{pattern: `^keys_unconfirmed.*holdfast guardian confirm`, follow: func(person, []string) { n.confirmGuardians() }, upkeep: true},
		{pattern: `^bucket_loss: bucket tax was emptied.*if this was intended: holdfast (` + command + `)`, follow: typeIt, upkeep: true},
		{pattern: `^request_open|^deadline_near|holdfast guardian approve|the last step is due on`},
		{pattern: `holdfast status --verbose|time to repair|^room_low.*next: wait until the partial drain`},
		{pattern: `holdfast (node volume drain main)`, follow: func(p person, words []string) { n.do(p.at.machine, strings.Fields(words[1])...) }},
		{pattern: `have a spare operator invited, then the owner runs: holdfast (` + command + `)`, follow: n.prepare, upkeep: true},
		{pattern: `next: ask ([\w, ]+) for a larger quota, another server or another disk: holdfast node volume add DIR --size SIZE`, follow: n.makeRoom},
		{pattern: askToDrain + `.*`, follow: n.handOver},
		{pattern: `raise the capacity or add a volume`, follow: n.addDisk},
		{pattern: `tell the vault\S+ owner`}, // who has an alarm too
		{pattern: `bring back (\S+) \(at [^)]+\); if its disks are lost.*holdfast (node resume --new-volume --operator) FILE; if \S+ is gone for good, (.*)`, follow: n.bringBack},
		{pattern: `have another operator invited`, follow: func(person, []string) { n.inviteOne() }},
		{pattern: `holdfast (vault change (?:--renew|--follow-network) ` + command + `)`, follow: typeIt},
	}
}

// ownerTypes answers the command's questions with yes. The owner calls the guardians if it waits for them.
func (n *network) ownerTypes(line string) {
	args := strings.Fields(strings.NewReplacer("KIT", n.kit, "'", "").Replace(line))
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
func (n *network) printKit(_ person, words []string) {
	page := filepath.Join(n.fresh("paper"), "kit.html")
	check(os.Mkdir(filepath.Dir(page), 0o700))
	n.ownerTypes(words[1] + " " + page)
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

// bringBack revives the server that is down if its keys were saved, and otherwise takes the step that is named last.
func (n *network) bringBack(p person, words []string) {
	s, otherwise := n.current.server, hint{next: words[3]}
	switch step := n.stepFor(otherwise); {
	case words[1] != s.operator:
		n.fail(advice, "%s is down, and the hint names %s", s.name, words[1])
	case s.saved != "":
		n.reviveServer(s, words[2])
	case step == nil:
		n.fail(advice, "%s does not know how to %s", p, otherwise.next)
	default:
		step.take(p, otherwise)
	}
}

// prepare has a spare shop join, unless there is one, and admits it.
func (n *network) prepare(_ person, words []string) {
	if !slices.ContainsFunc(n.up(), func(s *server) bool { return !slices.Contains(n.members, s.key) }) {
		n.addShop()
	}
	n.ownerTypes(words[1])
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
func (n *network) makeRoom(_ person, words []string) {
	for name := range strings.SplitSeq(words[1], ", ") {
		if n.savesKeys {
			n.addServer(filepath.Base(n.fresh(name)), name)
		} else {
			n.addDisk(person{n.server(name)}, nil)
		}
	}
}

func (n *network) addDisk(p person, _ []string) {
	n.do(p.at.machine, "node", "volume", "add", n.fresh(filepath.Join(filepath.Base(p.at.machine), "disk")), "--size", "1GB")
}

// handOver starts the drains. An operator whose node has nothing to move takes the hint's second way.
func (n *network) handOver(_ person, words []string) {
	for _, clause := range regexp.MustCompile(askToDrain).FindAllStringSubmatch(words[0], -1) {
		for name := range strings.SplitSeq(clause[1], ", ") {
			s := n.server(name)
			if strings.HasPrefix(n.do(s.machine, append(strings.Fields(clause[2]), "--no-wait")...).out, "nothing has to move") {
				n.addDisk(person{s}, nil)
			}
		}
	}
}

// reviveServer gives a dead server's saved keys to a new machine, which takes over its address.
func (n *network) reviveServer(s *server, resume string) {
	dead := s.machine
	s.machine = n.fresh(s.name)
	n.hosts[s.machine] = n.hosts[dead]
	n.copies(`mkdir -p "$2" && cp -a "$1" "$2/home"`, s.saved, s.machine)
	n.do(s.machine, append(strings.Fields(resume), filepath.Join(s.machine, "home", "operator.key"))...)
	n.installService(s)
	s.forgot = true
	n.saveKeys(s)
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

// shell runs a script with arguments.
func (n *network) shell(script string, args ...string) {
	if out, err := exec.CommandContext(n.ctx, "sh", append([]string{"-ec", script, "sh"}, args...)...).CombinedOutput(); err != nil {
		panic(fmt.Errorf("%s: %w: %s", script, err, out))
	}
}
