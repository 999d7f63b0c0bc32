//go:build slow

package years

import (
	"cmp"
	"encoding/json"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"holdfast/node/nodeconfig"
)

// This file holds the model of the margin. It counts the machines that run and the files on their disks, and uses no code of the program.

// margin says after how many more losses of operators backups stop, and the data is gone.
type margin struct{ backups, data int }

// needs is how many shards of a segment rebuild it, with four operators and with five.
const needs = 2

type facts struct {
	members  []string        // the keys of the nodes that the vault's rules name
	released map[string]bool // the segments that some node has been told to delete
}

func (n *network) readCharter() {
	out := n.do(n.shop, "vault", "show", "--json").out
	var charter struct{ Members []struct{ Node string } }
	check(json.Unmarshal([]byte(out), &charter))
	n.members = nil
	for _, m := range charter.Members {
		n.members = append(n.members, m.Node)
	}
	if len(n.members) != len(n.first) {
		n.fail(harness, "the vault has %d members: %s", len(n.members), out)
	}
}

// voters returns the members that run and have their votes.
func (n *network) voters() []*server {
	return slices.DeleteFunc(n.up(), func(s *server) bool { return s.forgot || !slices.Contains(n.members, s.key) })
}

// quorum is three of four members, or four of five.
func (n *network) quorum() int { return len(n.members) - 1 }

func (n *network) wholeMargin() margin {
	return margin{backups: len(n.first) - n.quorum() + 1, data: len(n.first) - needs + 1}
}

// trueMargin counts a server that leaves as lost.
func (n *network) trueMargin() margin {
	voters := len(slices.DeleteFunc(n.voters(), func(s *server) bool { return s.leaving }))
	holders := map[string]map[string]bool{}
	for _, s := range n.up() {
		n.noteReleased(s)
		if s.leaving {
			continue
		}
		for _, file := range s.filesIn("shards") {
			segment, _, _ := strings.Cut(file, ".")
			if holders[segment] == nil {
				holders[segment] = map[string]bool{}
			}
			holders[segment][s.operator] = true
		}
	}
	fewest := len(n.first)
	for segment, operators := range holders {
		if !n.released[segment] {
			fewest = min(fewest, len(operators))
		}
	}
	return margin{backups: max(0, voters-n.quorum()+1), data: max(0, fewest-needs+1)}
}

// noteReleased reads a server's trash. A shard that has only moved names a release of zeros there.
func (n *network) noteReleased(s *server) {
	name := regexp.MustCompile(`^(\w{64})\.\d+\.\d+\.0*[1-9a-f]`)
	for _, file := range s.filesIn("trash") {
		if m := name.FindStringSubmatch(file); m != nil {
			n.released[m[1]] = true
		}
	}
}

// filesIn returns the names of the shard files in a folder of all volumes.
func (s *server) filesIn(folder string) (names []string) {
	for _, v := range must(nodeconfig.ReadConfig(s.dir())).AllVolumes() {
		volume := cmp.Or(v.Path, filepath.Join(s.dir(), "volume"))
		for _, path := range must(filepath.Glob(filepath.Join(volume, folder, "*", "*", "*", "*"))) {
			names = append(names, filepath.Base(path))
		}
	}
	return names
}

// checkMargin compares the model with what the owner, a guardian and each member's operator read. The owner asks all
// holders. The others depend on audits, so they may learn of a repair some rounds later, but they may never read too much.
func (n *network) checkMargin() {
	const rounds, every = 5, 2 * time.Hour
	want := n.trueMargin()
	n.trace("margin: %v", want)
	n.status = n.run(n.shop, "status", "--json")
	got := marginIn(n.status)
	if got != want { // the gateway may have been committing: its segment reaches one holder after the other, and the ledger last
		want = n.trueMargin()
		n.trace("margin after the status: %v", want)
	}
	// A file counts for the model at once, but for the program only when the members count its receipt.
	awaitsReceipt := got.backups == want.backups && got.data < want.data && find(`"unplaced":(\d+)`, n.status.out) != "0"
	if got != want && !awaitsReceipt {
		n.fail(margins, "the owner reads %+v, and the model has %+v", got, want)
	}
	for round := range rounds + 1 {
		all := n.auditedMargins()
		if awaitsReceipt {
			n.status = n.run(n.shop, "status", "--json")
			all["the owner"] = marginIn(n.status)
		}
		maps.DeleteFunc(all, func(_ string, got margin) bool { return got == want })
		if len(all) == 0 {
			return
		}
		for reader, got := range all {
			if round == rounds || got.backups > want.backups || got.data > want.data {
				n.fail(margins, "%s reads %+v, and the model has %+v", reader, got, want)
				return
			}
		}
		n.ahead.Add(int64(every))
		n.call([]string{"commit the buckets"})                  // a commit may be due now, and the model would count its half-placed segment
		n.call([]string{"catch up", "audit holders", "repair"}) // a member repairs only soon after it has caught up
		want = n.trueMargin()
	}
}

// auditedMargins returns what is read on the members' machines and by a guardian.
func (n *network) auditedMargins() map[string]margin {
	all := map[string]margin{}
	for _, s := range n.voters() {
		all[person{s}.String()] = marginIn(n.run(s.machine, "node", "status", "--json"))
	}
	if n.guarded {
		all["a guardian"] = marginIn(n.run(n.path(watcher), "guardian", "requests", "--json"))
	}
	return all
}

func marginIn(r result) margin {
	number := func(field string) int { return must(strconv.Atoi(find(`"`+field+`":(\d+)`, r.out))) }
	return margin{backups: number("backups_stop_after"), data: number("data_gone_after")}
}
