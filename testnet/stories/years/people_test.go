//go:build slow

package years

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"holdfast/cmd/holdfast/exit"
)

// This file holds the people. They know their messages, what their own commands print, and the manual.

// The routes, and the guardian who runs a watch.
const (
	owner    = "owner"
	guardian = "guardian"
	operator = "operator"
	watcher  = "Anna"
)

type message struct {
	route                   string
	from                    string // the machine of a pair; empty for all others
	Kind, Message, Severity string
}

func (m message) String() string { return m.route + " hears " + m.Kind + ": " + m.Message }

type inbox struct {
	sync.Mutex
	all []message
}

func (b *inbox) take() (all []message) {
	b.Lock()
	defer b.Unlock()
	all, b.all = b.all, nil
	return all
}

type errand struct {
	day  int
	what string
	do   func()
}

type people struct {
	inbox    *inbox
	open     []*episode
	standing map[string]message // alarms whose end has not been told
	errands  []errand
	busy     map[int]bool // days that are played besides Sundays
	said     string       // all that the owner's own commands have printed
	revoked  []string
	changes  map[string]int // by vault: the new charters whose stranded backups have raised no alarm yet
	leaving  string         // the node whose operator leaves
	notes    []string
	failures map[string]bool
}

func newPeople() people {
	return people{
		inbox: &inbox{}, standing: map[string]message{}, busy: map[int]bool{}, failures: map[string]bool{}, changes: map[string]int{},
	}
}

func (w *world) receive(_ http.ResponseWriter, r *http.Request) {
	m := message{route: r.URL.Path[1:], from: r.URL.RawQuery}
	if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
		w.t.Errorf("a message on the route of the %s: %v", m.route, err)
	}
	w.inbox.Lock()
	defer w.inbox.Unlock()
	w.inbox.all = append(w.inbox.all, m)
}

// delay returns how many days late a person is. It does not depend on the order of messages.
func (w *world) delay(about string) int {
	h := fnv.New32a()
	fmt.Fprint(h, w.seed, w.day, about)
	return 1 + int(h.Sum32()%4)
}

// plans has a person do something after some days, unless that is planned already.
func (w *world) plans(days int, what string, do func()) {
	if !slices.ContainsFunc(w.errands, func(e errand) bool { return e.what == what }) {
		w.errands = append(w.errands, errand{w.day + days, what, do})
		w.busy[w.day+days] = true
	}
}

func (w *world) toNextSunday() int { return 7 - w.day%7 }

// runErrands reports whether there were any.
func (w *world) runErrands() (ran bool) {
	for ; ; ran = true {
		i := slices.IndexFunc(w.errands, func(e errand) bool { return e.day <= w.day })
		if i < 0 && ran { // nodes do this within a second, and the clock is about to jump by hours
			w.call([]string{"follow releases"})
		}
		if i < 0 {
			return ran
		}
		w.setClock(9 * time.Hour)
		e := w.errands[i]
		w.errands = slices.Delete(w.errands, i, i+1)
		w.try(advice, e.do)
	}
}

func (w *world) readMessages() {
	for _, m := range w.inbox.take() {
		if w.ignores(m.Kind) {
			w.trace("unread: %s", m)
			continue
		}
		w.note("%s", m)
		if m.Kind == "charter" && m.route == owner {
			w.changes[w.vault]++
		}
		// The manual says that a change of the key or the operators strands the backups before it, and that one alarm names them all.
		if m.Kind == "keep_rules_stuck" && w.changes[w.vault] > 0 && !w.isOpen(ofRules) {
			w.changes[w.vault]--
			w.open = append(w.open, &episode{event: event{name: "stranded-backups", scope: ofRules}, start: w.day})
		}
		isTrueNews := m.Kind == "prefix_gone" && strings.Contains(m.Message, shops+": "+careless) && w.isOpen(ofData)
		if w.isCalm() && !isTrueNews && m.Kind != "drill_passed" { // a watch with a route of its own sends every result
			w.fail(quiet, "%s", m)
		}
		if m.Kind == "room_low" && !slices.ContainsFunc(w.open, func(e *episode) bool { return e.name == "full-disk" }) {
			w.fail(quiet, "no disk is full, but the %s", m)
		}
		if m.Kind == "gateway_changed" && !slices.ContainsFunc(w.open, func(e *episode) bool { return e.unclean }) {
			w.fail(quiet, "all stops were clean, but the %s", m)
		}
		for _, e := range w.open {
			e.expected = slices.DeleteFunc(e.expected, func(x *expected) bool {
				return x.route == m.route && slices.Contains(x.kinds, m.Kind) && (x.from == "" || x.from == m.from)
			})
		}
		w.read(m)
	}
	for _, e := range w.open {
		e.expected = slices.DeleteFunc(e.expected, func(x *expected) bool {
			if w.day >= x.by {
				w.fail(told, "%s of day %d has sent no %s to the %s", e.name, e.start, strings.Join(x.kinds, " or "), x.route)
			}
			return w.day >= x.by
		})
	}
}

// dropAlarmsOf is for a machine that is gone, and so ends none of the owner's alarms. The name is as in message.from.
func (w *world) dropAlarmsOf(name string) {
	maps.DeleteFunc(w.standing, func(_ string, m message) bool { return m.route == owner && m.from == name })
}

// subject is the same for an alarm and for its end.
func (m message) subject() string {
	kind := strings.TrimSuffix(m.Kind, "_recovered")
	if family, _, _ := strings.Cut(kind, "_"); family == "job" || family == "drill" || family == "node" {
		kind = family
	}
	return strings.TrimSpace(m.route + " " + kind + " " + strings.Join(regexp.MustCompile(`^node op-\d+`).FindAllString(m.Message, 1), ""))
}

func (w *world) read(m message) {
	if strings.HasSuffix(m.Kind, "_recovered") || slices.Contains([]string{"drill_passed", "drill_removed", "source_given_up"}, m.Kind) {
		delete(w.standing, m.subject())
		return
	}
	lasts := m.Severity == "warning" || m.Severity == "critical" || strings.HasPrefix(m.Kind, "job_")
	if lasts {
		w.standing[m.subject()] = m
	}
	for i, a := range allAdvice() {
		words := regexp.MustCompile(a.pattern).FindStringSubmatch(m.Message)
		if words == nil {
			continue
		} else if a.follow == nil || m.route == guardian && m.Kind != "request" { // she leaves the rest to the owner
			return
		}
		w.plans(w.delay(m.subject()), fmt.Sprint(m.subject(), " ", i, " ", words[1:]), func() {
			if _, stands := w.standing[m.subject()]; stands || !lasts {
				w.note("the %s acts on %s", m.route, m.Kind)
				a.follow(w, m, words)
			}
		})
		return
	}
	if lasts {
		w.fail(advice, "no person knows what to do when the %s", m)
	}
}

// step is a piece of advice that people understand. The first whose pattern matches a message is followed.
type step struct {
	pattern string
	follow  func(w *world, m message, words []string) // nil if it is to wait
}

// command matches the arguments of a command in a sentence.
const command = `[^;,()]*[^;,() ]`

func allAdvice() []step {
	typeIt := func(w *world, _ message, words []string) { w.types(words[1]) }
	return []step{
		{`tell the vault\S+ owner`, nil}, // who has an alarm too
		{`holdfast (guardian|release|trash) (veto|undo) (\w+)`, (*world).judgeRequest},
		{`machine thief was enrolled.*holdfast vault move`, func(w *world, _ message, _ []string) { w.move() }}, // the owner has none of that name
		{`was enrolled`, nil},
		{`shows how to renew it`, nil}, // the alarm about the grant names the command
		{`holdfast (vault join ` + command + `)`, (*world).joinAgain},
		{`holdfast restore (\w+) --target DIR.*holdfast (loss accept \w+(?: --only \w+)?)`, (*world).restoreFolder},
		{`holdfast bucket rewind ` + market, (*world).answerRaid},
		{`holdfast (bucket rewind (\S+) --to [^\s;]+)`, (*world).rewind},
		{`if the key was stolen.*holdfast (vault device revoke (\w+) --phrase-file KIT)`, (*world).revokeStolen},
		{`see that both gateways run`, func(w *world, _ message, _ []string) { w.completePair() }},
		{`holdfast operator certify`, (*world).certify},
		{`holdfast node allow (\w+)`, (*world).allow},
		{`holdfast (vault device renew ` + command + `)`, (*world).renewGrant},
		{`whose absence was announced`, nil},
		{`bring back (op-\d+)(.*if its disks are lost.*)`, (*world).bringBack},
		{`--new-volume`, (*world).replaceDisk},
		{`raise the capacity`, func(w *world, m message, _ []string) { w.startNode(w.addressed(m)[0]) }},
		{`for a larger quota or more space`, nil}, // the operator has an alarm too
		{`have another operator invited`, func(w *world, _ message, _ []string) { w.invite(); w.followNetwork() }},
		{`the change needs guardians, which`, func(w *world, _ message, _ []string) { w.changeGuardians() }},
		{`step 2 is due|holdfast guardian approve`, nil}, // the owner repeats the command that has had to wait
		{`holdfast vault change --follow-network`, func(w *world, _ message, _ []string) { w.followNetwork() }},
		{`bring back (op-\d+)(.*)`, (*world).bringBack},
		{`holdfast (vault change --renew --phrase-file KIT)`, typeIt},
		{`holdfast (forget ` + command + `)`, typeIt},
		{`holdfast vault move`, func(w *world, _ message, _ []string) { w.move() }},
		{`holdfast (run ` + command + `)`, func(w *world, _ message, words []string) { w.runJob(w.types(words[1])) }},
		{`not all is well with .*holdfast (status --verbose)`, typeIt},
		{`time to repair|the alarm ends when it passes`, nil},
	}
}

// types runs a command as the owner reads it, on the machine that the manual names. One that has to wait is repeated each Sunday.
func (w *world) types(line string) result { return w.typesThen(line, func() {}) }

func (w *world) typesThen(line string, done func()) result {
	machine := w.shop
	if strings.HasPrefix(line, "bucket ") {
		machine = w.writer()
	}
	r := w.run(machine, strings.Fields(strings.NewReplacer("KIT", w.kit, "'", "").Replace(line))...)
	w.said += r.String()
	switch vault := w.vault; {
	case r.code == 0, strings.Contains(r.said, "was deleted by request"): // the job has carried it out
		done()
	case strings.Contains(r.String(), "waiting:"):
		w.plans(w.toNextSunday(), line, func() {
			if w.vault == vault {
				w.typesThen(line, done)
			}
		})
	default:
		w.note("holdfast %.40s fails: %s", line, r.said)
	}
	return r
}

// judgeRequest has the guardians approve what the owner has asked for. Anything else is stopped.
func (w *world) judgeRequest(m message, words []string) {
	id := words[3]
	switch mine := strings.Contains(w.said, id); {
	case mine && m.Kind == "request" && m.route == owner:
		for _, name := range w.keyHolders() {
			w.run(w.path(name), "guardian", "approve", id, "--yes")
		}
	case mine && words[2] == "undo":
		w.plans(8, "let the trash run out", func() {})
	case mine:
	case words[1] == "guardian":
		w.run(w.path(w.keyHolders()[0]), "guardian", words[2], id)
	default:
		w.types("release " + words[2] + " " + id + " --phrase-file KIT")
	}
	if m.route == owner {
		w.run(w.shop, "news", "--seen")
	}
}

func (w *world) restoreFolder(_ message, words []string) {
	files := w.restored(w.shop, "restore", words[1])
	if want := w.before[folder]; want != nil && !maps.Equal(files, want) {
		w.fail(exact, "the snapshot that the alarm names is not the last before the loss")
	}
	w.setFolder(files)
	delete(w.before, folder)
	w.types(words[2])
}

func (w *world) rewind(_ message, words []string) {
	w.typesThen(words[1]+" --yes", func() {
		if bucket := words[2]; w.before[bucket] != nil {
			w.buckets[bucket] = w.before[bucket]
			delete(w.before, bucket)
			w.written[w.day] += 14 * large
			if bucket != pins && w.gateway != nil { // otherwise a later way of reading would get the blame
				w.readAtGateway(bucket)
			}
		}
	})
}

// revokeStolen revokes the shop's own key after a recovery on another machine, and joins again, as the manual says.
func (w *world) revokeStolen(_ message, words []string) {
	spare := w.newMachine("spare")
	w.do(spare, "recover", "--phrase-file", w.kit)
	w.do(spare, "vault", "device", "revoke", words[2], "--phrase-file", w.kit, "--yes")
	w.revoked = append(w.revoked, words[2])
	w.joinAgain(message{}, []string{"", "vault join --phrase-file KIT"})
}

func (w *world) joinAgain(_ message, words []string) {
	w.typesThen(words[1], func() {
		w.stopShopGateway()
		if strings.Contains(w.do(w.shop, "s3", "key", "list").out, accessKey) {
			w.fail(advice, "the access key that lay beside the stolen device's key still works")
		}
		w.takeOver()
	})
}

// resume takes the steps of the manual after a recovery.
func (w *world) resume() {
	w.said += w.setUp("--phrase-file", w.kit).String()
	for _, key := range w.devices() {
		if key != w.device() && (w.pair == nil || key != w.pair.device) && !slices.Contains(w.revoked, key) {
			w.do(w.shop, "vault", "device", "revoke", key, "--phrase-file", w.kit, "--yes")
			w.revoked = append(w.revoked, key)
		}
	}
	w.takeOver()
	w.noteBackup()
}

func (w *world) takeOver() {
	delete(w.ends, "grant")
	if w.series++; w.pair == nil {
		w.replaceGateway()
	} else {
		w.awaitNewKey()
	}
}

// replaceGateway takes the buckets over with the words.
func (w *world) replaceGateway() {
	w.frozen += w.recentPast(keptDays + 7)
	w.startGateway("--take-over", "--phrase-file", w.kit)
}

// devices returns the keys of the vault's devices.
func (w *world) devices() (keys []string) {
	for _, m := range regexp.MustCompile(`"device":"(\w+)"`).FindAllStringSubmatch(w.do(w.shop, "vault", "device", "list", "--json").out, -1) {
		keys = append(keys, m[1])
	}
	return keys
}

// device returns the key of the shop's machine.
func (w *world) device() string {
	return must(homeOf(w.shop).Load("shop")).Device.Public().String()
}

// move follows "Move to a new vault" of the manual.
func (w *world) move() { w.moveThen(func() {}) }

func (w *world) moveThen(done func()) {
	w.note("the owner moves the vault")
	served, kit := w.gateway != nil, w.fresh("kit")
	w.stopGateway()
	defer func() {
		if served {
			w.startGateway()
		}
	}()
	args := append([]string{"vault", "move", "--yes", "--kit", kit}, w.moveFlags()...)
	r := w.run(w.shop, args...)
	if r.code == exit.Network.Code && strings.Contains(r.said, "--switch-anyway") {
		r = w.run(w.shop, append(args, "--switch-anyway")...)
	}
	if vault := w.vault; strings.Contains(r.said, "when more operators can be reached or have joined") {
		w.invite()
		w.plans(3, "move the vault", func() {
			if w.vault == vault {
				w.moveThen(done)
			}
		})
		return
	}
	if r.code != 0 {
		panic(fmt.Errorf("holdfast vault move: %s", r))
	}
	w.kit, w.vault, w.frozen = kit, must(homeOf(w.shop).Load("shop")).Vault.String(), 0
	w.written[w.day] += 14 * large
	w.moves++
	w.giveUpPair()
	delete(w.ends, "grant")
	for _, name := range w.running() {
		if end, ok := w.ends["allowance "+name]; ok {
			w.ends[formerAllowance+name] = end
			delete(w.ends, "allowance "+name)
		}
	}
	w.confirmGuardians()
	done()
}

func (w *world) moveFlags() (flags []string) {
	if _, err := os.Stat(w.keyOf("Ben")); err == nil || len(w.guardians) > 0 { // they may only be requested so far
		flags = w.appoint()
	}
	if _, err := homeOf(w.shop).Load("shop-old"); err == nil {
		flags = append(flags, "--again")
	}
	return flags
}

func (w *world) keyHolders() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(w.guardians)), func(name string) bool { return w.guardians[name] == "" })
}

func (w *world) keyOf(name string) string { return w.path(name, name+".key") }

// appoint has each guardian make a key unless she has one, and returns the flags that name them all.
func (w *world) appoint() (flags []string) {
	for _, name := range []string{watcher, "Ben", "Cleo"} {
		if _, err := os.Stat(w.keyOf(name)); err != nil {
			check(os.MkdirAll(w.path(name), 0o700))
			w.do(w.path(name), "guardian", "init", "--key", w.keyOf(name), "--name", name)
		}
		flags = append(flags, "--guardian", w.keyOf(name)+".pub")
	}
	return flags
}

func (w *world) changeGuardians() {
	w.typesThen("vault change --yes --phrase-file KIT "+strings.Join(w.appoint(), " "), w.confirmGuardians)
}

// confirmGuardians has all who have a key confirm their shares. They drop the vaults that they have guarded before.
func (w *world) confirmGuardians() {
	for _, name := range []string{watcher, "Ben", "Cleo"} {
		if _, err := os.Stat(w.keyOf(name)); err == nil {
			check(os.RemoveAll(w.path(name, "home", "guardian")))
			at := w.nodes.Bootstrap()[slices.Index(w.nodes.Names(), w.running()[0])]
			w.do(w.path(name), "guardian", "confirm", "--key", w.keyOf(name), "--vault", w.vault, "--bootstrap", at, "--name", "shop")
			w.guardians[name] = w.keyOf(name)
		}
	}
}

// addressed returns the running nodes that a message is from or about.
func (w *world) addressed(m message) []string {
	return slices.DeleteFunc(w.running(), func(name string) bool {
		return !regexp.MustCompile(w.net.OperatorOf(name) + `\b`).MatchString(m.Message)
	})
}

func (w *world) certify(m message, _ []string) {
	for _, name := range w.addressed(m) {
		w.do(w.path("operator"), "operator", "certify", "--key", w.net.OperatorKey(w.net.OperatorOf(name)), "--dir", w.net.NodeDir(name))
		w.ends["certificate "+name] = w.day + 365
	}
}

func (w *world) allow(m message, words []string) {
	for _, name := range w.addressed(m) {
		w.do(w.path("operator"), "node", "allow", words[1], "--quota", "1GB", "--until", "1y", "--dir", w.net.NodeDir(name))
		if words[1] == w.vault {
			w.ends["allowance "+name] = w.day + 365
		} else {
			w.ends[formerAllowance+name] = w.day + 365
		}
	}
}

func (w *world) renewGrant(_ message, words []string) {
	w.typesThen(words[1], func() {
		w.ends["grant"] = w.day + 365
		w.awaitWrites()
	})
}

func (w *world) replaceDisk(m message, _ []string) {
	name := w.addressed(m)[0]
	w.startNode(name)
	w.ends["certificate "+name] = w.day + 365
}

// invite has a new operator join the network, unless enough are there that stay.
func (w *world) invite() {
	if len(slices.DeleteFunc(w.net.Names(), func(name string) bool { return name == w.leaving || w.down[name] == forever })) >= nodes {
		return
	}
	name := must(w.net.Add(w.ctx, ""))
	w.ends["certificate "+name] = w.day + 365
	w.note("%s joins the network", name)
	w.call(nodeRounds())
}

func (w *world) followNetwork() {
	const line = "vault change --follow-network --yes --phrase-file KIT"
	switch text := w.types(line).String(); {
	case strings.Contains(text, "needs guardians") && len(w.guardians) == 0:
		w.changeGuardians()
	case strings.Contains(text, "until another operator can take its place"):
		w.invite()
		w.types(line)
	}
}

// bringBack calls an operator. If that one is gone for good, the owner takes the other way that the message names.
func (w *world) bringBack(_ message, words []string) {
	if w.down[must(w.net.Targets("operator=" + words[1]))[0]] != forever {
		return
	}
	tookWrites := w.gateway != nil && w.gateway.writable.Load()
	switch {
	case strings.Contains(words[2], "the change needs guardians, which"):
		w.changeGuardians()
	case strings.Contains(words[2], "have another operator invited"):
		w.invite()
		w.followNetwork()
	case strings.Contains(words[2], "--follow-network"):
		w.followNetwork()
	case strings.Contains(words[2], "holdfast vault move"):
		w.move()
	case strings.Contains(words[2], "--replace "+words[1]+"=NEW"):
		w.invite()
		all := w.running()
		w.types("vault change --yes --phrase-file KIT --replace " + words[1] + "=" + w.net.OperatorOf(all[len(all)-1]))
	}
	if tookWrites { // a gateway that stumbles over new members tries again in real time, and the clock is about to jump
		w.awaitWrites()
	}
}
