//go:build slow

package crowd

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"holdfast/erasure"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/audit"
	"holdfast/testnet"
)

const (
	townNodes  = 4
	backupSize = 2000 // bytes that each backup adds
	atOnce     = 4    // machines that back up

	madeName = "made" // the file that marks a town or a shop as complete
)

// town is four nodes and the shops that have their vaults there.
type town struct {
	b      *testing.B
	dir    string
	vaults int
	net    *testnet.Network
	audits map[audited]tally
	late   int // times that a node has not given its whole status in time
}

// audited is a holder of a vault, as one member sees it.
type audited struct{ member, vault, holder string }

type tally struct {
	passed int64 // groups that were proved
	rounds int   // in which that has risen
}

// foundTown returns the folder of a town whose nodes do not run, and have never audited. It continues
// what an earlier run has made.
func foundTown(b *testing.B, in string, vaults int) string {
	dir := filepath.Join(in, fmt.Sprintf("made-%d", vaults))
	if exists(filepath.Join(dir, madeName)) {
		return dir
	}
	if net := filepath.Join(dir, "net"); !exists(net) {
		n := must(testnet.Up(b.Context(), testnet.Config{Dir: net, Nodes: townNodes, Program: *program, Attached: true}))
		check(n.Down(b.Context()))
	}
	t := startTown(b, dir, vaults, 365*24*time.Hour)
	check(t.eachShop("make vaults", 1, t.found), t.net.Down(b.Context()))
	check(os.WriteFile(filepath.Join(dir, madeName), nil, 0o600))
	return dir
}

// found gives a shop its vault and its first backup.
func (t *town) found(s shop) error {
	if exists(s.path(madeName)) {
		return nil
	}
	if _, err := s.create(t.b.Context(), t.net.Bootstrap(), erasure.Code{K: 2, N: townNodes}); err != nil {
		return err
	}
	if err := retry(func() error { return s.backup(t.b.Context(), "first", backupSize) }); err != nil {
		return err
	}
	return os.WriteFile(s.path(madeName), nil, 0o600)
}

// copyTown returns the folder of a fresh copy of a town.
func copyTown(b *testing.B, in string, vaults int) string {
	dir := filepath.Join(in, fmt.Sprintf("run-%d", vaults))
	check(os.RemoveAll(dir), run("cp", "-a", foundTown(b, in, vaults), dir))
	return dir
}

var paceKeys = regexp.MustCompile(`(?m)^audit_(every|samples) .*\n`)

// startTown starts the nodes in a folder. They audit at this interval, and a round asks for as many groups as usual.
func startTown(b *testing.B, dir string, vaults int, every time.Duration) *town {
	t := &town{b: b, dir: dir, vaults: vaults, net: must(testnet.Attach(filepath.Join(dir, "net"), nil)), audits: map[audited]tally{}}
	check(run("cp", *program, t.net.Program()))
	stopWith(b, t.net)
	pace := fmt.Sprintf("audit_every = %q\naudit_samples = %d\n", every, audit.DefaultSamples*int64(audit.DefaultEvery)/int64(every))
	var g errgroup.Group
	for _, name := range t.net.Names() {
		path := filepath.Join(t.net.NodeDir(name), "node.toml")
		check(os.WriteFile(path, append([]byte(pace), paceKeys.ReplaceAll(must(os.ReadFile(path)), nil)...), 0o600))
		check(os.RemoveAll(filepath.Join(t.net.NodeDir(name), logName)))
		g.Go(func() error { return t.heal(name) })
	}
	check(g.Wait())
	return t
}

// heal starts a node, with a new volume if its own was wiped.
func (t *town) heal(name string) error {
	return retry(func() error {
		_, err := t.net.Heal(t.b.Context(), name)
		return err
	})
}

// eachShop works on every step-th shop, several at once.
func (t *town) eachShop(what string, step int, f func(shop) error) error {
	var g errgroup.Group
	g.SetLimit(atOnce)
	for i := 0; i < t.vaults; i += step {
		if i%100 == 0 {
			progress("%s: %d of %d", what, i, t.vaults)
		}
		g.Go(func() error {
			if err := f(shop(filepath.Join(t.dir, "shops", strconv.Itoa(i)))); err != nil {
				progress("%s: vault %d: %v", what, i, err)
				return fmt.Errorf("%s: vault %d: %w", what, i, err)
			}
			return nil
		})
	}
	return g.Wait()
}

// look asks each node for its status, counts the audits, and fails the benchmark if anything seems wrong to a node.
func (t *town) look() {
	for _, name := range t.net.Names() {
		s, err := node.Ask(t.b.Context(), t.net.NodeDir(name))
		if err != nil || s.Reason != "" && s.State == node.StateServing {
			t.late++
			progress("%s of %d vaults: no status: %v %s", name, t.vaults, err, s.Reason)
			continue
		}
		if err := healthy(s, t.vaults); err != nil {
			t.b.Errorf("%s of %d vaults: %v", name, t.vaults, err)
		}
		for _, v := range s.Vaults {
			for _, h := range v.Holders {
				at := audited{name, v.Vault, h.Node}
				if last := t.audits[at]; h.Node != s.Node && h.Passed > last.passed {
					t.audits[at] = tally{h.Passed, last.rounds + 1}
				}
			}
		}
	}
}

// healthy returns the first thing that a node finds wrong.
func healthy(s node.Status, vaults int) error {
	switch {
	case len(s.Alerts) > 0:
		return fmt.Errorf("%d alerts, first: %s", len(s.Alerts), s.Alerts[0].Text)
	case len(s.Vaults) < vaults:
		return fmt.Errorf("the status lists %d vaults: %s", len(s.Vaults), s.Reason)
	case s.AnnounceOverdue > 0:
		return fmt.Errorf("%d vaults are not announced in time", s.AnnounceOverdue)
	case s.Audits.Suspect+s.Audits.Gone > 0 || s.Audits.Failed+s.Audits.Timeouts > 0:
		return fmt.Errorf("audits blame a holder: %+v", s.Audits)
	}
	for _, one := range s.Standing {
		if one.State != string(ledger.HolderOK) {
			return fmt.Errorf("the members of %s rate this node as %s: %s", one.Vault, one.State, one.Why)
		}
	}
	return nil
}

// rounds returns how often the least and the most audited holder of any vault were audited by any member.
func (t *town) rounds() (least, most int) {
	all := slices.SortedFunc(maps.Values(t.audits), func(a, b tally) int { return a.rounds - b.rounds })
	if len(all) > 0 {
		least, most = all[0].rounds, all[len(all)-1].rounds
	}
	if len(all) < t.vaults*townNodes*(townNodes-1) {
		least = 0
	}
	return least, most
}

// skipped returns an error if a member has begun a round although the last one has left out a vault.
func (t *town) skipped() error {
	least, most := map[string]int{}, map[string]int{}
	for at, n := range t.audits {
		if before, known := least[at.member]; !known || n.rounds < before {
			least[at.member] = n.rounds
		}
		most[at.member] = max(most[at.member], n.rounds)
	}
	for member := range most {
		if most[member] > least[member]+1 {
			return fmt.Errorf("%s has audited one vault %d times, and another %d times", member, most[member], least[member])
		}
	}
	return nil
}
