//go:build slow

package claimsearch

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// status is what the search reads of status --json.
type status struct {
	Safe           bool
	Verdict        string
	AcceptsBackups bool                                             `json:"accepts_backups"`
	Concerns       []struct{ Kind, Severity, Subject, Next string } // only for the log
	Offsite        []struct {
		Address, Text         string
		Survives, Uncommitted bool
		Complete              time.Time
	}
	Places struct {
		Disks             []struct{ Folders, Seats []string }
		DisksMayBeLost    int `json:"disks_may_be_lost"`
		MachinesMayBeLost int `json:"machines_may_be_lost"`
	}
}

// status returns the zero value if the command has no verdict.
func (w *world) status() (st status, _ result) {
	r := w.run("status", "--json", "--exit-code")
	for _, st = range messages[status](w, r, "vault_status") {
		w.logf("%+v", st)
	}
	return st, r
}

// promise is a claim that some items come back from what a loss leaves.
type promise struct {
	words string
	items []*item
	from  remains
}

// examine collects the claims after a fault, and tries them. It returns the items that can still be read in some way.
func (w *world) examine() (readable []*item) {
	w.switchOn()
	promises := w.ofLastRun()
	it, saved := w.backUp()
	st, _ := w.status()
	if saved.code == 0 {
		promises = append(promises, w.ofSafe("backup ends with 0", []*item{it}, st)...)
	}
	promises = slices.Concat(promises, w.ofStatus(st), w.ofText(w.run("status")), w.ofCopies(st), w.ofWhatif())

	t, end := w.beginTrial()
	defer end()
	for _, p := range promises {
		if lost := t.lacking(p.items, p.from, w.kit()); len(lost) > 0 {
			w.found("%s, but %v cannot be recovered from %v", p.words, lost, p.from)
		}
	}
	if ofNodes := those(promises, func(p promise) bool { return len(p.from.copies) == 0 }); len(ofNodes) > 0 && !w.t.Failed() {
		p := pick(w.random, ofNodes) // starting nodes is too slow for all of them
		if lost := without(p.items, t.throughNodes(p.from.holders)); len(lost) > 0 {
			w.found("%s, but the nodes of %v do not restore %v", p.words, p.from, lost)
		}
	}
	readable = without(w.owed, t.lacking(w.owed, w.everything(), w.kits...))
	w.tryLosses(readable)
	t.askHeir()
	return readable
}

// after returns the holders that answer now, without some.
func (w *world) after(lost ...*disk) remains {
	return remains{holders: without(those(w.holders, func(d *disk) bool { return d.state == present }), lost)}
}

// afterMachine also loses the copies that are plugged into the laptop.
func (w *world) afterMachine() remains {
	return remains{
		those(w.after().holders, func(d *disk) bool { return d.isFriend }),
		those(w.offsite, func(c *offsite) bool { return c.disk == nil || c.disk.state == away }),
	}
}

// ofSafe spells out "safe": the items survive any disk that has at most two of the four seats, and any friend.
func (w *world) ofSafe(words string, items []*item, st status) []promise {
	all := []promise{{words, items, w.after()}}
	for _, d := range w.after().holders {
		isNeeded := slices.ContainsFunc(st.Places.Disks, func(listed struct{ Folders, Seats []string }) bool {
			return slices.Contains(listed.Folders, d.at) && len(listed.Seats) > 2
		})
		if !isNeeded && len(st.Places.Disks) > 0 {
			all = append(all, promise{words, items, w.after(d)})
		}
	}
	return all
}

// ofAny promises that all survives the loss of any n of some groups of holders.
func (w *world) ofAny(words string, n int, groups [][]*disk, lost ...*disk) (all []promise) {
	if n <= 0 {
		return []promise{{words, w.owed, w.after(lost...)}}
	}
	for i, group := range groups {
		all = append(all, w.ofAny(words, n-1, groups[i+1:], slices.Concat(lost, group)...)...)
	}
	return all
}

// ofAnyDisks has every pair of four disks. Where friends add more, it draws as many pairs.
func (w *world) ofAnyDisks(words string, n int) []promise {
	const mostPairs = 6
	all := w.ofAny(words, n, slices.Collect(slices.Chunk(w.after().holders, 1)))
	if n < 2 || len(all) <= mostPairs {
		return all
	}
	w.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all[:mostPairs]
}

func (w *world) ofAnyMachines(words string, n int) []promise {
	friends := w.afterMachine().holders
	return w.ofAny(words, n, append(slices.Collect(slices.Chunk(friends, 1)), w.after(friends...).holders))
}

func (w *world) ofStatus(st status) (all []promise) {
	if st.Safe {
		all = w.ofSafe("status says safe", w.owed, st)
	}
	if n := st.Places.DisksMayBeLost; n > 0 {
		all = append(all, w.ofAnyDisks(fmt.Sprint("disks_may_be_lost is ", n), n)...)
	}
	if n := st.Places.MachinesMayBeLost; n > 0 {
		all = append(all, w.ofAnyMachines(fmt.Sprint("machines_may_be_lost is ", n), n)...)
	}
	return all
}

// ofText reads the first line of status.
func (w *world) ofText(r result) (all []promise) {
	line, _, _ := strings.Cut(r.out, "\n")
	says := func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(line) }
	words := fmt.Sprintf("status says %q", line)
	if says(`every byte (is there|can be read)`) {
		all = append(all, promise{words, w.owed, w.after()})
	}
	if says(`and the loss of (either|any one) disk`) {
		all = append(all, w.ofAnyDisks(words, 1)...)
	}
	if says(`and the loss of any two disks`) {
		all = append(all, w.ofAnyDisks(words, 2)...)
	}
	// The friends' nodes have loopback addresses, and stand for other machines.
	if says(`^(safe|all nodes on this machine|kit still here):`) || says(`off-site copy survives`) {
		all = append(all, promise{words, w.owed, w.afterMachine()})
	}
	return all
}

func (w *world) copyAt(address string) remains {
	return remains{copies: those(w.offsite, func(c *offsite) bool { return c.address() == address })}
}

// ofCopies holds each copy to the time that status gives for it.
func (w *world) ofCopies(st status) (all []promise) {
	for _, c := range st.Offsite {
		from := w.copyAt(c.Address)
		if c.Survives {
			from.copies = those(from.copies, func(c *offsite) bool { return slices.Contains(w.afterMachine().copies, c) })
		}
		if c.Survives || strings.HasPrefix(c.Text, "is complete") {
			items := w.owedBy(copyClaim{c.Complete, c.Uncommitted})
			all = append(all, promise{fmt.Sprintf("status says that %s %q", c.Address, c.Text), items, from})
		}
	}
	return all
}

// ofLastRun reads what an offsite run has said since the fault.
func (w *world) ofLastRun() (all []promise) {
	for _, r := range those(w.heard, func(r result) bool { return r.args[0] == "offsite" }) {
		for _, c := range w.offsite {
			if strings.Contains(r.text(), c.address()+": complete as of") || strings.Contains(r.text(), c.address()+" was found with") {
				items := w.owedBy(w.claimOfRun(r))
				all = append(all, promise{fmt.Sprintf("offsite run says %q", r.text()), items, remains{copies: []*offsite{c}}})
			}
		}
	}
	return all
}

// ofWhatif asks about the laptop, and about one or two holders.
func (w *world) ofWhatif() (all []promise) {
	ask := func(left remains, flags ...string) {
		r := w.run(append([]string{"whatif", "--json"}, flags...)...)
		answers := messages[struct{ Survives bool }](w, r, "whatif")
		if r.code == 0 || len(answers) > 0 && answers[0].Survives {
			all = append(all, promise{fmt.Sprintf("whatif %v says that all survives", flags), w.owed, left})
		}
	}
	ask(w.afterMachine(), "--lose", "machine=this")
	lost, flags := w.after().holders, []string{}
	w.random.Shuffle(len(lost), func(i, j int) { lost[i], lost[j] = lost[j], lost[i] })
	lost = lost[:min(len(lost), 1+w.random.IntN(2))]
	for _, d := range lost {
		if d.isFriend {
			flags = append(flags, "--lose", "operator="+d.name())
		} else {
			flags = append(flags, "--lose", "disk="+d.at)
		}
	}
	if len(lost) > 0 {
		ask(remains{w.after(lost...).holders, w.offsite}, flags...)
	}
	return all
}

// damage is an item that check cannot read.
type damage struct {
	Path       string
	SnapshotID string `json:"snapshot_id"`
	Lost       bool
}

var givesUp = regexp.MustCompile(`no repair can|delete the damaged|delete it if| is lost\b|E_DATA_LOST`)

// tryLosses holds that what was called lost since the fault has defeated every way of recovery.
func (w *world) tryLosses(readable []*item) {
	for _, r := range w.heard {
		if words := givesUp.FindString(r.text()); words != "" && len(readable) == len(w.owed) {
			w.found("holdfast %s says %q, but everything can be recovered", r.args[0], words)
		}
		for _, d := range messages[damage](w, r, "damage") {
			if d.Lost && slices.ContainsFunc(readable, func(it *item) bool { return it.name == filepath.Base(d.Path) }) {
				w.found("check calls %s lost, but it can be recovered", d.Path)
			}
		}
	}
}
