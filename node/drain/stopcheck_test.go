//go:build slow

package drain

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/erasure"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodetest"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/shardrpc"
	"holdfast/store/storetest"
)

// reports is a member whose audits have found each of some holders gone.
type reports struct {
	b       *nodetest.Bench
	node    ident.PublicKey
	holders []ledger.Member
}

func (r reports) Audits(_ context.Context, vault ident.CID, nonce [16]byte, _ ident.PublicKey) (ident.Signed, error) {
	v := r.b.Vault
	m := memberAt(r.b, r.node)
	report := ledger.AuditReport{Vault: vault, Charter: v.Charter.CID(), Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(r.b.Clock.Now())}
	for _, h := range r.holders {
		report.Holders = append(report.Holders, ledger.HolderReport{Node: h.Node, State: ledger.HolderGone, Since: 1, Shards: 1})
	}
	slices.SortFunc(report.Holders, func(a, b ledger.HolderReport) int { return a.Node.Compare(b.Node) })
	return ledger.SignAuditReport(m.Vote, report)
}

// checkStop asks whether the bench's node can be stopped while every member answers a hello.
func checkStop(t *testing.T, b *nodetest.Bench) (bool, StopVault) {
	t.Helper()
	return checkStopWith(t, b, b.Vault.Members, b.Vault.Charter.Members)
}

// checkStopWith is checkStop where only some members answer a hello and some holders were audited.
func checkStopWith(t *testing.T, b *nodetest.Bench, up []ledgertest.Member, audited []ledger.Member) (bool, StopVault) {
	t.Helper()
	return verdictOf(t, checker(t, b, up, audited))
}

// emptyShelf is a holder with all its volumes and no shards.
type emptyShelf struct{ shardrpc.Holder }

func (emptyShelf) Has(_ context.Context, refs []shardrpc.Ref) ([]bool, error) {
	return make([]bool, len(refs)), nil
}

func checker(t *testing.T, b *nodetest.Bench, up []ledgertest.Member, audited []ledger.Member) *StopChecker {
	return &StopChecker{
		Known:  func() []p2p.Node { return nil },
		Agreed: func(ident.CID) findings.Agreed { return findings.Agreed{} },
		Holder: func(ledger.Chain, ident.PublicKey) shardrpc.Holder { return emptyShelf{} },
		Volume: b.Volume, Node: b.Keys.Cert.Node, Operator: b.Keys.Cert.Operator, Lost: &members.LostVotes{}, Now: b.Clock.Now,
		Charters: &members.Charters{Volume: b.Volume, Witnesses: &nodetest.FakeWitnesses{Vault: b.Vault}, Log: b.Log},
		At:       func(node ident.PublicKey) ledgerrpc.Auditor { return reports{b, node, audited} },
		Counter:  func(ident.PublicKey) ledgerrpc.Counter { return counts{} },
		Nodes: func(context.Context, ...ident.PublicKey) (nodes []p2p.Node, _ error) {
			for _, m := range up {
				nodes = append(nodes, p2p.Node{Certificate: nodetest.Verified(t, m.Certificate)})
			}
			return nodes, nil
		},
	}
}

func verdictOf(t *testing.T, s *StopChecker) (bool, StopVault) {
	t.Helper()
	got, err := s.Check(t.Context())
	if err != nil || len(got.Vaults) != 1 {
		t.Fatalf("%+v, %v", got, err)
	}
	return got.Can, got.Vaults[0]
}

// A finding about a shard's earlier holder stays on the board until the next round of audits. The
// rebuilt shard counts meanwhile.
func TestCanStopAfterARepair(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	vault, board := s.Vault.ID(), s.Stores().Board
	m, err := s.Stores().Member.Custody(vault)
	must(t, err)
	shard := func(member int) custody.Shard {
		return nodetest.ShardOf(t, m, s.Certified.CID, s.Vault.Members[member].Node.Public())
	}
	must(t, board.Lost(vault, ledgertest.Key("earlier holder").Public(), shard(3)))
	must(t, board.Lost(vault, s.Vault.Members[0].Node.Public(), shard(0)))
	if can, got := checkStop(t, s.Bench); can || got.Short != 1 || got.Worst != 2 {
		t.Errorf("%+v", got)
	}
}

// formerMember returns a stocked node that a successor charter has left out.
func formerMember(t *testing.T, admitted bool) *nodetest.Bench {
	t.Helper()
	s := nodetest.NewStocked(t)
	leave(t, s, admitted)
	return s.Bench
}

// leave takes a stocked node out of the members.
func leave(t *testing.T, s *nodetest.Stocked, admitted bool) {
	t.Helper()
	succeed(t, s, func(c *ledger.Charter) {
		c.Members = slices.DeleteFunc(c.Members, func(m ledger.Member) bool { return m.Node == s.Keys.Cert.Node })
		if admitted {
			c.Admitted = append(slices.Clone(c.Admitted), s.Keys.Cert.Operator)
			slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
		}
	})
}

// succeed puts a changed charter into force.
func succeed(t *testing.T, s *nodetest.Stocked, change func(*ledger.Charter)) {
	t.Helper()
	v := s.Vault
	link := v.Succeed(s.Owner, v.Next(change), false, s.Lane)
	body := link.Body
	link.Body = nil
	encoded, err := link.Encode()
	must(t, err)
	must(t, s.Ledgers.Adopt(t.Context(), v.ID(), encoded, body))
}

// A former member keeps its ledger but audits no more, so its own board shows no loss.
func TestCanStopAsAFormerMember(t *testing.T) {
	t.Parallel()
	if can, got := checkStop(t, formerMember(t, true)); can || got.Member || got.Short == 0 {
		t.Errorf("still admitted: %+v", got)
	}
	if can, got := checkStop(t, formerMember(t, false)); can || got.Member || !strings.Contains(got.Why, "removed") {
		t.Errorf("removed: %+v", got)
	}
}

// Audit reports list no holder until the round after a vault's first backup.
func TestCanStopBeforeTheFirstAudit(t *testing.T) {
	t.Parallel()
	b := formerMember(t, true)
	others := slices.DeleteFunc(slices.Clone(b.Vault.Members), func(m ledgertest.Member) bool { return m.Node.Public() == b.Keys.Cert.Node })
	if can, got := checkStopWith(t, b, others, nil); !can {
		t.Errorf("all are up: %+v", got)
	}
	if can, got := checkStopWith(t, b, others[1:], nil); can {
		t.Errorf("a holder is down: %+v", got)
	}
}

// A backup since the last audits may have given shards to a holder that they do not list.
func TestCanStopAfterAnUnauditedBackup(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t) // with two shards, of which the audits report one
	leave(t, s, true)
	me := []ledger.Member{s.Me.Listed()}
	if can, got := checkStopWith(t, s.Bench, s.Vault.Members, me); !can {
		t.Errorf("all are up: %+v", got)
	}
	if can, got := checkStopWith(t, s.Bench, s.Vault.Members[1:], me); can {
		t.Errorf("a holder is down: %+v", got)
	}
}

// Stored segments keep their code and their holders when the charter changes.
func TestCanStopWithOlderSegments(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	device := ledgertest.Key("full")
	session, err := s.Open(device.Public(), shardrpc.Credential{Charter: s.Vault.Signed, Grant: s.Vault.Grant(device, ledger.Full)})
	must(t, err)
	succeed(t, s, func(c *ledger.Charter) { c.Code = ledger.Code{K: 4, N: 8} }) // two shards each
	up := slices.Clone(s.Vault.Members[:3])
	for i := range 4 {
		m := ledgertest.NewMember(fmt.Sprint("joiner-", i))
		up = append(up, m)
		succeed(t, s, func(c *ledger.Charter) {
			c.Admitted = append(slices.Clone(c.Admitted), m.Operator.Public())
			slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
		})
	}
	leave(t, s, true)
	if can, got := checkStopWith(t, s.Bench, up, nil); !can || got.Worst != 7 {
		t.Errorf("one shard of each segment is here: %+v", got)
	}
	if can, got := checkStopWith(t, s.Bench, up[1:], nil); can || got.Worst != 2 {
		t.Errorf("a holder of a 2/4 segment is down: %+v", got)
	}
	g := storetest.NewSegment(t, erasure.Code{K: 4, N: 8}, 40_000, 3)
	s.MustPut(session, g, 0)
	s.MustPut(session, g, 1)
	if can, got := checkStopWith(t, s.Bench, up, nil); !can || got.Worst != 6 {
		t.Errorf("two shards of a segment are here: %+v", got)
	}
}

// With fewer operators than n, a backup shares out the shards of admitted operators that are down.
func TestCanStopWithUnevenShares(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	device := ledgertest.Key("full")
	session, err := s.Open(device.Public(), shardrpc.Credential{Charter: s.Vault.Signed, Grant: s.Vault.Grant(device, ledger.Full)})
	must(t, err)
	up, code := slices.Clone(s.Vault.Members[:3]), erasure.Code{K: 8, N: 16}
	for i := range 4 {
		m := ledgertest.NewMember(fmt.Sprint("joiner-", i))
		up = append(up, m)
		succeed(t, s, func(c *ledger.Charter) {
			c.Admitted = append(slices.Clone(c.Admitted), m.Operator.Public())
			slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
		})
	}
	succeed(t, s, func(c *ledger.Charter) { c.Code = ledger.Code(code) }) // an even share is two
	g := storetest.NewSegment(t, code, 40_000, 3)
	for i := range 4 {
		s.MustPut(session, g, i)
	}
	leave(t, s, true)
	if can, got := checkStopWith(t, s.Bench, up, nil); !can || got.Worst != 12 {
		t.Errorf("four shards of a segment are here: %+v", got)
	}
}

// A holder that answers without its shards and an absent operator that the audits do not list are two losses.
func TestCanStopAddsLossesToUnauditedHolders(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	leave(t, s, true)
	wiped := []ledger.Member{s.Vault.Members[1].Listed()}
	_, one := checkStopWith(t, s.Bench, s.Vault.Members, wiped)
	if _, got := checkStopWith(t, s.Bench, s.Vault.Members[1:], wiped); got.Worst != one.Worst-1 {
		t.Errorf("one more is absent: %+v, before %+v", got, one)
	}
	if _, got := checkStopWith(t, s.Bench, slices.Delete(slices.Clone(s.Vault.Members), 1, 2), wiped); got.Worst != one.Worst {
		t.Errorf("the same one is absent: %+v, before %+v", got, one)
	}
}

// A node that comes back from a reboot without a volume greets like any other, and no audit has
// asked it yet.
func TestCanStopWhileAnotherLacksAVolume(t *testing.T) {
	t.Parallel()
	for _, lacks := range []string{"main", "two"} {
		other := nodetest.NewBench(t, 4)
		path, shelf := other.AddDisk("two"), shardrpc.Local(other.Session())
		if lacks == "main" {
			path = other.Dir()
		}
		s := nodetest.NewStocked(t)
		c := checker(t, s.Bench, s.Vault.Members, nil)
		c.Holder = func(_ ledger.Chain, node ident.PublicKey) shardrpc.Holder {
			if node == s.Vault.Members[0].Node.Public() {
				return shelf
			}
			return emptyShelf{}
		}
		if can, got := verdictOf(t, c); !can {
			t.Errorf("all volumes are there: %+v", got)
		}
		must(t, os.Rename(path, path+".away"))
		must(t, other.Volume.Watch(t.Context()))
		if can, got := verdictOf(t, c); can || got.Short != 1 {
			t.Errorf("without volume %s: %+v", lacks, got)
		}
	}
}

// A silent holder and an absent operator are one loss only if the holder is known to be that operator's.
func TestCanStopAddsSilentHoldersToAbsentOperators(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	leave(t, s, true)
	second := ledgertest.NewMember("second node")
	silent := []ledger.Member{second.Listed()}
	_, one := checkStopWith(t, s.Bench, s.Vault.Members, silent)
	if _, got := checkStopWith(t, s.Bench, s.Vault.Members[1:], silent); got.Worst != one.Worst-1 {
		t.Errorf("one more is absent: %+v, before %+v", got, one)
	}
	c := checker(t, s.Bench, s.Vault.Members[1:], silent)
	c.Known = func() []p2p.Node {
		return []p2p.Node{{Certificate: ledger.NodeCertificate{Node: second.Node.Public(), Operator: s.Vault.Members[0].Operator.Public()}}}
	}
	if _, got := verdictOf(t, c); got.Worst != one.Worst {
		t.Errorf("it is the absent operator's: %+v, before %+v", got, one)
	}
}

// A book that was replaced names no vault until it is reconciled.
func TestCanStopWithAnEmptyBook(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	must(t, b.Stores().Book.Forget(b.MustPut(b.Session(), nodetest.Segment(t, 50_000, 1), 0)))
	if can, got := checkStopWith(t, b, b.Vault.Members[:3], nil); can {
		t.Errorf("a holder is down: %+v", got)
	}
}

// Until a lost index and book are rebuilt, the node cannot tell what it serves.
func TestCanStopWithALostIndex(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	must(t, b.Stores().Book.Forget(withoutIndex(t, b)))
	if got, err := checker(t, b, b.Vault.Members[:3], nil).Check(t.Context()); err != nil || got.Can {
		t.Errorf("a holder is down: %+v, %v", got, err)
	}
	must(t, b.Volume.Reconcile(t.Context()))
	if can, got := checkStopWith(t, b, b.Vault.Members, nil); !can {
		t.Errorf("the index is rebuilt, and all are up: %+v", got)
	}
}

// An old index looks whole. Until it is reconciled, it lacks shards that the node serves.
func TestCanStopWithAnOldIndex(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	index := filepath.Join(b.AddDisk("two"), "index.db")
	change := func(do nodeconfig.VolumeVerb) { must(t, b.Change(nodeconfig.VolumeChange{Do: do, Name: "two"})) }
	change(nodeconfig.VolumePause)
	old, err := os.ReadFile(index)
	must(t, err)
	change(nodeconfig.VolumeResume)
	b.MustPut(b.Session(), nodetest.Segment(t, 50_000, 1), 0)
	silent := []ledger.Member{ledgertest.NewMember("second node").Listed()}
	_, want := checkStopWith(t, b, b.Vault.Members, silent)
	change(nodeconfig.VolumePause)
	must(t, os.WriteFile(index, old, 0o600))
	change(nodeconfig.VolumeResume)
	if can, got := checkStopWith(t, b, b.Vault.Members, silent); can || !reflect.DeepEqual(got, want) {
		t.Errorf("can stop %v: %+v, with a current index %+v", can, got, want)
	}
}

// A holder that no audit lists yet may lack a volume too.
func TestCanStopAsksUnlistedHolders(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	leave(t, s, true)
	holder := ledgertest.NewMember("unlisted")
	succeed(t, s, func(c *ledger.Charter) {
		c.Admitted = append(slices.Clone(c.Admitted), holder.Operator.Public())
		slices.SortFunc(c.Admitted, ident.PublicKey.Compare)
	})
	c := checker(t, s.Bench, append(slices.Clone(s.Vault.Members), holder), nil)
	_, whole := verdictOf(t, c)
	c.Holder = func(_ ledger.Chain, node ident.PublicKey) shardrpc.Holder {
		if node == holder.Node.Public() {
			return pausedShelf{}
		}
		return emptyShelf{}
	}
	if _, got := verdictOf(t, c); got.Worst != whole.Worst-1 {
		t.Errorf("it lacks a volume: %+v, before %+v", got, whole)
	}
}

// pausedShelf is a holder that lacks a volume.
type pausedShelf struct{ shardrpc.Holder }

func (pausedShelf) Has(context.Context, []shardrpc.Ref) ([]bool, error) {
	return nil, shardrpc.ErrPaused
}

// counts is a member whose ledger places so much with every node. The zero value does not answer.
type counts struct {
	b    *nodetest.Bench
	node ident.PublicKey
	held custody.Held
}

func (c counts) Held(_ context.Context, vault ident.CID, nonce [16]byte, node ident.PublicKey) (ident.Signed, error) {
	if c.b == nil {
		return ident.Signed{}, nodetest.ErrNoAnswer
	}
	m := memberAt(c.b, c.node)
	return ledger.SignHeld(m.Vote, ledger.Held{
		Vault: vault, Charter: c.b.Vault.Charter.CID(), Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(c.b.Clock.Now()),
		Node: node, Shards: c.held.Shards, Bytes: c.held.Bytes,
	})
}

func memberAt(b *nodetest.Bench, node ident.PublicKey) ledgertest.Member {
	return b.Vault.Members[slices.IndexFunc(b.Vault.Members, func(m ledgertest.Member) bool { return m.Node.Public() == node })]
}

// A member that has missed an entry does not know who else holds the shards that it got for it.
func TestCanStopAsAMemberThatIsBehind(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	m, err := s.Stores().Member.Custody(s.Vault.ID())
	must(t, err)
	auditAll(t, s)
	own := m.Held()[m.Of(s.Keys.Cert.Node)[0]]
	down := []ledger.Member{ledgertest.NewMember("holder of the missed backup").Listed()}
	for _, c := range []struct {
		name    string
		ahead   int // members that count both shards here
		holders []ledger.Member
		can     bool
	}{
		{"behind, and a holder is down", 2, down, false},
		{"behind, and all are up", 3, nil, true},
		{"one member lies", 1, down, true},
	} {
		check := checker(t, s.Bench, s.Vault.Members, c.holders)
		check.Counter = func(node ident.PublicKey) ledgerrpc.Counter {
			if slices.ContainsFunc(s.Vault.Members[:c.ahead], func(m ledgertest.Member) bool { return m.Node.Public() == node }) {
				return counts{s.Bench, node, custody.Held{Shards: 2 * own.Shards, Bytes: 2 * own.Bytes}}
			}
			return counts{s.Bench, node, own}
		}
		if can, got := verdictOf(t, check); can != c.can || !got.Member {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}

// audited is a member that reports these holders, or is silent if there are none.
type audited struct {
	b       *nodetest.Bench
	node    ident.PublicKey
	holders []ledger.HolderReport
}

func (a audited) Audits(_ context.Context, vault ident.CID, nonce [16]byte, _ ident.PublicKey) (ident.Signed, error) {
	if a.holders == nil {
		return ident.Signed{}, nodetest.ErrNoAnswer
	}
	m := memberAt(a.b, a.node)
	return ledger.SignAuditReport(m.Vote, ledger.AuditReport{
		Vault: vault, Charter: a.b.Vault.Charter.CID(), Nonce: nonce, Operator: m.Operator.Public(), Clock: ledger.Millis(a.b.Clock.Now()), Holders: a.holders,
	})
}

// Where few members answer, liars decide the median of their reports.
func TestCanStopWithFewReports(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 7) // two may lie, and three reports are enough
	b.MustPut(b.Session(), nodetest.Segment(t, 50_000, 1), 0)
	me := ledger.HolderReport{Node: b.Keys.Cert.Node, State: ledger.HolderOK, Since: 1, Shards: 1}
	whole := ledger.HolderReport{Node: b.Vault.Members[5].Node.Public(), State: ledger.HolderOK, Since: 1, Shards: 1}
	wiped, before := whole, me
	wiped.Missing, before.Shards = 1, 0
	left := func(up []ledgertest.Member, said ...[]ledger.HolderReport) int {
		c := checker(t, b, up, nil)
		c.At = func(node ident.PublicKey) ledgerrpc.Auditor {
			for i, holders := range said {
				if b.Vault.Members[i].Node.Public() == node {
					return audited{b, node, holders}
				}
			}
			return audited{}
		}
		_, got := verdictOf(t, c)
		return got.Worst
	}
	all := b.Vault.Members
	good, lost, old := []ledger.HolderReport{me, whole}, []ledger.HolderReport{me, wiped}, []ledger.HolderReport{before, whole}
	healthy := left(all, good, good, good)
	if got := left(all, good, good, lost); got >= healthy {
		t.Errorf("two liars hide a loss: %d of %d left", got, healthy)
	}
	if got := left(all[:6], good, good, old); got >= healthy {
		t.Errorf("two liars hide that a backup is not audited yet: %d of %d left", got, healthy)
	}
	if got := left(all, good, good, good, lost, lost); got != healthy {
		t.Errorf("two liars invent a loss: %d of %d left", got, healthy)
	}
}

// distant is a member that takes a tenth of a second to refuse.
type distant struct{}

func (distant) Held(context.Context, ident.CID, [16]byte, ident.PublicKey) (ident.Signed, error) {
	<-time.After(100 * time.Millisecond)
	return ident.Signed{}, nodetest.ErrNoAnswer
}

// The command waits a minute for its answer, also on a member of many vaults.
func TestCanStopAsksAboutManyVaultsInTime(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	check, up := checker(t, s.Bench, s.Vault.Members, nil), map[ident.PublicKey]bool{s.Vault.Members[0].Node.Public(): true}
	check.Counter = func(ident.PublicKey) ledgerrpc.Counter { return distant{} }
	views, _, err := check.known(t.Context(), nil, up)
	must(t, err)
	synctest.Test(t, func(t *testing.T) {
		const vaults = 4000
		began := time.Now()
		behind := check.behind(t.Context(), slices.Repeat(views, vaults), up)
		if took := time.Since(began); len(behind) != vaults || took > 30*time.Second {
			t.Errorf("%d vaults are behind, after %v", len(behind), took)
		}
	})
}

// Losses for which the board has no room must not pass for none.
func TestCanStopWithUnrecordedLosses(t *testing.T) {
	t.Parallel()
	s := nodetest.NewStocked(t)
	vault, board := s.Vault.ID(), s.Stores().Board
	m, err := s.Stores().Member.Custody(vault)
	must(t, err)
	if can, got := checkStopWith(t, s.Bench, s.Vault.Members, nil); !can {
		t.Fatalf("before the losses: %+v", got)
	}
	board.Room.Scarce = func(ident.CID) bool { return true }
	board.Room.Barred = board.Room.Scarce
	for _, member := range s.Vault.Members[1:] {
		node := member.Node.Public()
		if board.Lost(vault, node, nodetest.ShardOf(t, m, s.Certified.CID, node)) == nil {
			t.Fatal("the loss is recorded")
		}
	}
	if can, got := checkStopWith(t, s.Bench, s.Vault.Members, nil); can {
		t.Errorf("%+v", got)
	}
}
