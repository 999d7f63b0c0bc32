//go:build slow

package years

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"holdfast/testnet"
)

// scope is what an event harms. One event of each scope at a time is within what the vault promises to survive.
type scope int

const (
	ofNodes scope = iota
	ofKeys
	ofData
	ofTime
	ofRules
)

// event is something that can happen to a vault. Its function does the harm, changes the model, and says with
// expect which messages the manual promises.
type event struct {
	name   string
	scope  scope
	happen func(*world, *episode)
	silent bool              // it needs no person, so no message may come
	always bool              // every story has it twice
	unread bool              // it belongs to the stories in which no one reads an alarm about lost data
	needs  func(*world) bool // if set, the event does nothing unless this holds
	due    func(*world) bool // if set, the event is not drawn but happens whenever this holds
}

func events() []event {
	served := func(w *world) bool { return w.gateway != nil }
	return []event{
		{name: "crash", scope: ofNodes, happen: crash, silent: true},
		{name: "wiped-disk", scope: ofNodes, happen: wipeDisk},
		{name: "full-disk", scope: ofNodes, happen: fillDisk},
		{name: "node-away", scope: ofNodes, happen: nodeAway},
		{name: "operator-leaves", scope: ofNodes, happen: operatorLeaves},
		{name: "operator-vanishes", scope: ofNodes, happen: operatorVanishes},
		{name: "short-allowance", scope: ofNodes, happen: shortAllowance},
		{name: "lost-machine", scope: ofKeys, happen: loseMachine},
		{name: "lost-kit", scope: ofKeys, happen: loseKit},
		{name: "lost-guardian-key", scope: ofKeys, happen: loseGuardianKey, needs: func(w *world) bool { return len(w.guardians) > 0 }},
		{name: "short-grant", scope: ofKeys, happen: shortGrant},
		{name: "stolen-device", scope: ofKeys, happen: stealDevice},
		{name: "stolen-kit", scope: ofKeys, happen: stealKit},
		{name: "stolen-access-key", scope: ofData, happen: stealAccessKey, needs: served},
		{name: "files-encrypted", scope: ofData, happen: encryptFiles},
		{name: "everything-deleted", scope: ofData, happen: deleteEverything},
		{name: "hold", scope: ofData, happen: holdBackup, silent: true},
		{name: "writer-stops", scope: ofKeys, happen: stopWriter, needs: served, silent: true, always: true},
		{name: "writer-lost", scope: ofKeys, happen: loseWriter, needs: served, always: true},
		{name: "emptied-prefix", scope: ofData, happen: emptyPrefix, needs: served, silent: true, always: true},
		{name: "harmed-merchants", scope: ofData, happen: harmMerchants, needs: served, always: true},
		{name: "running-out", scope: ofTime, happen: runOut, due: func(w *world) bool { return len(w.runningOut()) > 0 }},
	}
}

// expected is a message that has to reach a route by a day.
type expected struct {
	route string
	kinds []string // any of them will do
	by    int
	from  string // if set, it has to come from this machine of a pair
}

func (w *world) expect(e *episode, route string, days int, kinds ...string) {
	e.expected = append(e.expected, &expected{route: route, kinds: kinds, by: w.day + days})
	w.busy[w.day+days] = true
}

// expectOfWriter expects a message today. In a pair, one from the shop's job or from the standby does not count.
func (w *world) expectOfWriter(e *episode, kind string) {
	if w.expect(e, owner, 0, kind); w.pair != nil {
		e.expected[len(e.expected)-1].from = filepath.Base(w.writer())
	}
}

// toSunday returns the days until the next backup.
func (w *world) toSunday() int { return (7 - w.day%7) % 7 }

// crash cuts the power of all nodes and the gateway just after a write. They start again from copies of their folders
// that were made while they ran, so nothing that they do at an orderly stop counts.
func crash(w *world, e *episode) {
	w.putInBucket(archive, fmt.Sprint("before-crash-", w.day), w.noise(small))
	names, served, dirs := w.running(), w.gateway != nil, []string{w.shop}
	if w.pair != nil && served {
		dirs = append(dirs, w.pair.machines()...)
		w.expectChange(e)
	}
	for _, name := range names {
		dirs = append(dirs, w.net.NodeDir(name))
	}
	for _, dir := range dirs {
		_ = exec.CommandContext(w.ctx, "cp", "-a", dir, dir+".cut").Run() // a temporary file may vanish meanwhile
	}
	w.stopGateway()
	for _, name := range names {
		w.stopNode(name, w.day)
	}
	for _, dir := range dirs {
		check(os.RemoveAll(dir), os.Rename(dir+".cut", dir))
	}
	for _, name := range names {
		w.startNode(name)
	}
	if served {
		w.startGateway()
	}
}

func wipeDisk(w *world, e *episode) {
	must(w.net.Break(w.ctx, testnet.Wipe, w.anyNode()))
	w.expect(e, operator, 0, "node_alert")
	w.expect(e, owner, 1, "operator_away", "operator_trouble", "votes_lost", "data_at_risk")
}

func fillDisk(w *world, e *episode) {
	must(w.net.Break(w.ctx, testnet.Fill, w.anyNode()))
	w.expect(e, operator, 0, "node_alert")
}

func nodeAway(w *world, e *episode) {
	name := w.anyNode()
	e.until = w.day + 7
	w.stopNode(name, e.until)
	w.plans(7, "start "+name, func() { w.startNode(name) })
	w.expect(e, owner, 1, "operator_away", "data_at_risk")
}

func operatorLeaves(w *world, e *episode) {
	name := pick(w.random, w.running()[1:]) // the test network needs its founder to admit newcomers
	w.leaving = name
	var leave func()
	args := []string{"node", "leave", "--no-wait", "--dir", w.net.NodeDir(name)}
	leave = func() {
		r := w.run(w.path("operator"), args...)
		// When the notice has ended, the operator asks the owner, and goes without the vaults that were left in a move.
		for _, m := range regexp.MustCompile(`--without (baf\w+)`).FindAllStringSubmatch(r.String(), -1) {
			if m[1] != w.vault && !slices.Contains(args, m[1]) {
				args = append(args, "--without", m[1])
			}
		}
		if strings.Contains(r.out, "safe to switch off:") {
			w.retire(name)
		} else {
			w.plans(w.toNextSunday(), "leave with "+name, leave)
		}
	}
	leave()
	w.expect(e, owner, 0, "operator_leaving")
}

func operatorVanishes(w *world, e *episode) {
	w.retire(w.anyNode())
	w.expect(e, owner, 1, "operator_away", "data_at_risk")
}

// retire ends a node for good.
func (w *world) retire(name string) {
	w.stopNode(name, forever)
	delete(w.ends, "certificate "+name)
	delete(w.ends, "allowance "+name)
	delete(w.ends, formerAllowance+name)
}

// shortTerm returns a number of days that may end before a person acts.
func (w *world) shortTerm() int { return pick(w.random, []int{2, 70}) }

func shortAllowance(w *world, _ *episode) {
	name, term := w.anyNode(), w.shortTerm()
	w.do(w.path("operator"), "node", "allow", w.vault, "--quota", "1GB", "--until", fmt.Sprint(term, "d"), "--dir", w.net.NodeDir(name))
	w.ends["allowance "+name] = w.day + term
}

func shortGrant(w *world, _ *episode) {
	term := w.shortTerm()
	w.do(w.shop, "vault", "device", "renew", w.device(), "--expires", fmt.Sprint(term, "d"), "--phrase-file", w.kit)
	w.ends["grant"] = w.day + term
}

// formerAllowance is that of a vault which was left in a move. Only its operator hears of its end.
const formerAllowance = "former allowance "

// runningOut returns what ends within 60 days.
func (w *world) runningOut() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(w.ends)), func(what string) bool { return w.ends[what] > w.day+60 })
}

func runOut(w *world, e *episode) {
	for _, what := range w.runningOut() {
		if kind, _, _ := strings.Cut(what, " "); strings.HasPrefix(what, formerAllowance) {
			w.expect(e, operator, 1, "node_alert")
		} else {
			w.expect(e, owner, 1, kind+"_expires", kind+"_expired")
		}
	}
	e.undone = func() string { return strings.Join(w.runningOut(), ", ") }
}

// loseMachine follows "The worst day" of the manual.
func loseMachine(w *world, _ *episode) {
	key := []string{"--phrase-file", w.kit}
	if len(w.guardians) > 0 && w.random.IntN(2) == 0 {
		key = w.shares()
	}
	w.recoverShop(key...)
	if key[0] == "--share" {
		w.moveThen(func() {
			w.setUp()
			w.series++
			w.noteBackup()
			w.startGateway()
		})
		return
	}
	w.resume()
}

// recoverShop destroys the shop's machine, and brings its files back on a new one. The flags give the key.
func (w *world) recoverShop(key ...string) {
	w.stopShopGateway()
	check(os.RemoveAll(w.shop), os.RemoveAll(w.path("shop")))
	w.shop = w.newMachine("shop")
	w.dropAlarmsOf("")
	w.setClock(2 * time.Hour)
	w.note("the owner recovers with %s", key[0])
	files := w.restored(w.shop, append([]string{"recover", "--name", "shop"}, key...)...)
	delete(files, "junk") // a thief's source comes back too
	if !maps.Equal(files, w.backups[len(w.backups)-1].files) {
		w.fail(exact, "recover does not return the last backup")
	}
	w.setFolder(files)
}

func loseKit(w *world, _ *episode) {
	check(os.Remove(w.kit))
	w.move()
}

func loseGuardianKey(w *world, _ *episode) {
	name := pick(w.random, w.keyHolders())
	check(os.RemoveAll(w.path(name)))
	w.guardians[name] = ""
	w.plans(w.delay(name), "replace the key of "+name, w.changeGuardians)
}

// askToDeleteAll has a thief ask for the deletion of all that the shop has backed up, and try again when the waiting times are over.
func (w *world) askToDeleteAll(e *episode, thief string, flags ...string) {
	args := append([]string{"forget", "--apply"}, flags...)
	list := w.do(thief, "snapshots", "--json").out
	for _, b := range kept(w.backups, w.day) {
		args = append(args, snapshotAt(list, b.time))
	}
	if r := w.run(thief, args...); strings.Contains(r.String(), "deletion requested") {
		w.expect(e, owner, 0, "request")
		if w.guardians[watcher] != "" {
			w.expect(e, guardian, 0, "request")
		}
	}
	e.until = w.day + 15
	w.plans(15, "the thief tries again", func() { w.run(thief, append([]string{"release", "run"}, flags...)...) })
}

func stealDevice(w *world, e *episode) {
	thief := w.fresh("thief")
	check(os.CopyFS(filepath.Join(thief, "home"), os.DirFS(filepath.Join(w.shop, "home"))), os.Chmod(filepath.Join(thief, "home"), 0o700))
	w.askToDeleteAll(e, thief)
	w.write(w.path("junk", "junk"), w.noise(small))
	w.do(thief, "backup", w.path("junk"))
	w.expect(e, owner, 0, "foreign_snapshot")
	stolen, vault := w.device(), w.vault
	e.undone = func() string {
		if w.vault == vault && !slices.Contains(w.revoked, stolen) {
			return "the stolen device is not revoked"
		}
		return ""
	}
}

func stealKit(w *world, e *episode) {
	thief, stolen := w.newMachine("thief"), w.kit
	w.do(thief, "vault", "join", "--phrase-file", stolen, "--device", "thief")
	w.expect(e, owner, 0, "enrolled")
	w.askToDeleteAll(e, thief, "--phrase-file", stolen)
	e.undone = func() string {
		if w.kit == stolen {
			return "the stolen words still open the vault"
		}
		return ""
	}
}

// harm notes what a bucket or the folder has, which the owner must get back.
func (w *world) harm(e *episode, place string, has contents) {
	w.before[place] = maps.Clone(has)
	e.undone = func() string {
		if len(w.before) > 0 {
			return "not brought back: " + strings.Join(slices.Sorted(maps.Keys(w.before)), ", ")
		}
		return ""
	}
}

func stealAccessKey(w *world, e *episode) {
	w.harm(e, live, w.buckets[live])
	for _, key := range slices.Sorted(maps.Keys(w.before[live])) {
		w.putInBucket(live, key, w.noise(large))
	}
	w.expectOfWriter(e, "bucket_loss")
}

func encryptFiles(w *world, e *episode) {
	w.harm(e, folder, w.backups[len(w.backups)-1].files)
	for _, name := range slices.Sorted(maps.Keys(w.files)) {
		w.setFile(name, w.noise(len(w.files[name])))
	}
	w.expect(e, owner, w.toSunday(), "sudden_loss")
}

func deleteEverything(w *world, e *episode) {
	w.harm(e, folder, w.backups[len(w.backups)-1].files)
	w.setFolder(nil)
	w.expect(e, owner, w.toSunday(), "sudden_loss")
	if w.gateway == nil {
		return
	}
	w.harm(e, archive, w.buckets[archive])
	for key := range w.before[archive] {
		w.deleteInBucket(archive, key)
	}
	w.harm(e, pins, w.buckets[pins])
	for cid := range w.before[pins] {
		w.unpin(cid)
	}
	w.call([]string{"look for sudden losses"}) // the week's work may pin again within the second
	w.expectOfWriter(e, "bucket_loss")
}

func holdBackup(w *world, _ *episode) {
	last := &w.backups[len(w.backups)-1]
	if _, ok := w.succeeds(w.shop, "hold", snapshotAt(w.do(w.shop, "snapshots", "--json").out, last.time), "--until", "500d"); ok {
		last.heldUntil = max(last.heldUntil, w.day+500)
	}
}
