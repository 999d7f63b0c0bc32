package member_test

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// filesIn returns the bytes of the vaults' files in a member's folder.
func filesIn(dir string) (size int64) {
	filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && d.Name() != "member.db" {
			if info, err := d.Info(); err == nil {
				size += info.Size()
			}
		}
		return nil
	})
	return size
}

// limit opens member 0 again with other limits.
func (c *court) limit(change func(*member.Config)) *member.Store {
	mustNot(c.t, c.stores[0].Close())
	cfg := c.config(0)
	change(&cfg)
	c.stores[0] = open(c.t, cfg)
	return c.stores[0]
}

// untilFull stores things until that is refused, which must be before the hundredth.
func untilFull(t *testing.T, store func(i int) error) {
	t.Helper()
	for i := range 100 {
		if err := store(i); err != nil {
			wantErr(t, err, member.ErrFull)
			return
		}
	}
	t.Fatal("nothing is refused")
}

// invent makes a vault of which member 0 is a member, and whose other keys a stranger has.
func (c *court) invent(name string) *ledgertest.Vault {
	return c.vault.Change(name, func(*ledger.Charter) {})
}

// A stranger certifies whatever he likes in vaults that he has invented.
func TestInventedVaultsFillNoDisk(t *testing.T) {
	t.Parallel()
	const disk, reserve = 2 << 20, 1 << 20
	for name, limit := range map[string]func(*member.Config){
		"disk": func(c *member.Config) {
			c.Reserve, c.Free = reserve, func() int64 { return disk - filesIn(c.Dir) }
		},
		"capacity": func(c *member.Config) { c.Capacity = func() int64 { return disk } },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCourt(t)
			s := c.limit(func(cfg *member.Config) {
				limit(cfg)
				cfg.BySource = func(all []ident.CID) (map[string][]ident.CID, error) {
					groups := map[string][]ident.CID{}
					for _, id := range all {
						from := fmt.Sprint(id == c.id())
						groups[from] = append(groups[from], id)
					}
					return groups, nil
				}
			})
			var invented []*ledgertest.Vault
			for i := range 3 {
				invented = append(invented, c.invent(fmt.Sprint(i)))
				must(s.Accept(invented[i].Signed))
			}
			for _, v := range invented {
				lane := v.Lane(ledgertest.Key("stranger"))
				untilFull(t, func(i int) error {
					step := large(lane, fmt.Sprint(i))
					defer lane.Advance(step)
					return s.Adopt(v.ID(), ident.PublicKey{}, v.LinkOf(step, 0, 1, 2, 3))
				})
				owner := v.OwnerLane()
				untilFull(t, func(i int) error {
					step := owner.Enrol(v.Grant(ledgertest.Key(fmt.Sprint(i)), ledger.Append))
					body := padded(step.Body, 64<<10)
					step = owner.Sign(owner.Draft(ledger.KindEnrol, body), body)
					defer owner.Advance(step)
					return s.Adopt(v.ID(), ident.PublicKey{}, v.LinkOf(step, 0, 1, 2, 3))
				})
			}
			untilFull(t, func(i int) error {
				_, err := s.Accept(c.invent(fmt.Sprint("more ", i)).Signed)
				return err
			})
			if size := filesIn(c.dirs[0]); size > disk {
				t.Fatalf("the ledgers take %d bytes", size)
			}
			c.opine(ledger.Veto, c.ask(ledger.RequestRelease, c.add("one", 1)), 0)
			c.run(c.owner, c.owner.Revoke(c.lane.Key.Public()))
		})
	}
}

// A stolen device and a guardian use up all that they can of the node's capacity, also after a restart of the member.
func TestFullLedgerBlocksNoDefence(t *testing.T) {
	t.Parallel()
	const capacity = 4 << 20
	c := newCourt(t, atOnce)
	one, two := c.add("one", 1), c.add("two", 1)
	c.add("three", 1)
	released, open := c.ask(ledger.RequestRelease, one), c.ask(ledger.RequestRelease, two)
	c.opine(ledger.Approve, released, 0, 1)
	release := c.vault.Release(released, one.Segments()...)
	cert := c.certify(release, 1, 2, 3)
	stolen := c.vault.Lane(ledgertest.Key("stolen"))
	c.run(c.owner, c.owner.Enrol(c.vault.Grant(stolen.Key, ledger.Full)))
	var requests []ident.CID
	for i := range 20 {
		r := c.vault.DraftRequest(ledger.RequestRelease, two.Entry.CID())
		r.Clock += int64(i)
		signed := must(ledger.SignRequest(stolen.Key, r))
		mustNot(t, c.stores[0].Request(c.id(), signed, ident.Signed{}))
		requests = append(requests, signed.CID())
	}
	var s *member.Store
	for round := range 2 {
		s = c.limit(func(cfg *member.Config) { cfg.Capacity = func() int64 { return capacity } })
		adopt := func(step ledgertest.Step) error {
			err := s.Adopt(c.id(), ident.PublicKey{}, c.vault.LinkOf(step, 0, 1, 2, 3))
			if err == nil {
				stolen.Advance(step)
			}
			return err
		}
		height := stolen.Height
		untilFull(t, func(i int) error { return adopt(large(stolen, fmt.Sprint(round, i))) })
		if round > 0 && stolen.Height > height {
			t.Error("a restart has made room")
		}
		untilFull(t, func(i int) error { return adopt(stolen.Snapshot(fmt.Sprint("small", round, i), 1)) })
	}
	untilFull(t, func(i int) error {
		r := c.vault.DraftRequest(ledger.RequestRelease, one.Entry.CID())
		r.Clock += int64(i)
		return s.Request(c.id(), must(ledger.SignRequest(stolen.Key, r)), ident.Signed{})
	})
	untilFull(t, func(i int) error {
		return s.Opine(c.id(), ledger.Veto, c.vault.Opinion(ledgertest.GuardianKey(2), ledger.Veto, requests[i]))
	})
	if size := filesIn(c.dirs[0]); size > capacity {
		t.Fatalf("the ledger takes %d bytes", size)
	}
	c.opine(ledger.Veto, open, 0)
	id := ident.SumDagCBOR(release)
	mustNot(t, s.Release(c.id(), cert))
	must(s.Undo(c.id(), c.vault.Undo(c.vault.Owner, id)))
	undo, _, err := ledger.NewUndoCertificate(id, c.vault.Undone(id, 3), c.vault.Charter)
	mustNot(t, errors.Join(err, s.Undone(c.id(), undo)))
	c.run(c.owner, c.owner.Revoke(stolen.Key.Public()))
}

// What the count of a ledger has missed, or has counted too often, is found by the daily sweep. A rebuilt
// database is like that of an earlier version: its ledgers go on above quota and capacity.
func TestLedgersAreMeasured(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	for i := range 3 {
		c.run(c.lane, large(c.lane, fmt.Sprint(i)))
	}
	mustNot(t, c.stores[0].Close())
	must(member.Rebuild(c.config(0)))
	const quota = 1 << 20
	cfg := c.config(0)
	cfg.Capacity = func() int64 { return quota }
	cfg.Allowed = func(ident.CID) (int64, bool) { return quota, false }
	s := open(t, cfg)
	must(s.SweepVaults(func(ident.CID) bool { return true }))
	if used, most := s.Fullest(); most != quota/8*7 || used < most/10*9 {
		t.Errorf("the operator is told of %d of %d bytes", used, most)
	}
	mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, c.vault.LinkOf(large(c.lane, "more"), 0, 1, 2, 3)))
}

// A consent needs less space than a veto, and has another part: it must not follow a veto that was refused.
func TestVetoWithoutSpaceStopsTheRequest(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	var requests []ident.CID
	for range 4 {
		c.wait(time.Millisecond)
		requests = append(requests, c.ask(ledger.RequestRelease, one))
	}
	last := requests[3]
	c.opine(ledger.Approve, last, 0, 1)
	full := func(cfg *member.Config) { cfg.Reserve, cfg.Free = 256<<10, func() int64 { return 0 } }
	s := c.limit(full)
	var err error
	for _, r := range requests {
		err = s.Opine(c.id(), ledger.Veto, c.vault.Opinion(ledgertest.GuardianKey(2), ledger.Veto, r))
	}
	wantErr(t, err, member.ErrFull)
	c.limit(full)
	_, err = c.consent(0, c.vault.Release(last, one.Segments()...))
	wantErr(t, err, ledger.ErrVetoed)
}

// Shards leave only the reserve. Deleting is how space comes back, however many ledgers share it.
func TestDiskFullOfShardsBlocksNoDeletion(t *testing.T) {
	t.Parallel()
	const reserve = 256 << 10
	c := newCourt(t, atOnce)
	one := c.add("one", 1)
	for i := range 12 {
		must(c.stores[0].Accept(c.invent(fmt.Sprint(i)).Signed))
	}
	c.limit(func(cfg *member.Config) {
		disk := reserve + filesIn(cfg.Dir)
		cfg.Reserve, cfg.Free = reserve, func() int64 { return disk - filesIn(cfg.Dir) }
	})
	request := c.ask(ledger.RequestRelease, one)
	c.opine(ledger.Approve, request, 0, 1)
	c.release(request, one.Segments()...)
	c.run(c.owner, c.owner.Revoke(c.lane.Key.Public()))
}

// A device has votes for an entry, and no space is left for its certificate. If one member has that, the
// successor starts after it, and the vault stays frozen until a quorum has it too.
func TestUsedUpShareKeepsNoVaultFrozen(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	step := c.snapshot(c.lane, "last", 1)
	link := ledger.Link{V: 1, Entry: step.Signed, Body: step.Body, Cert: c.votes(step, 0, 1, 2)}
	must(c.stores[1].Certify(c.id(), link.Cert))
	s := c.limit(func(cfg *member.Config) { cfg.Reserve, cfg.Free = 1<<20, func() int64 { return 1 << 20 } })
	for i := range 4 { // each signer takes four fifths of what is left
		other := c.vault.Lane(ledgertest.Key(fmt.Sprint("other ", i)))
		untilFull(t, func(j int) error {
			step := other.Snapshot(fmt.Sprint(i, " ", j), 1)
			defer other.Advance(step)
			return s.Adopt(c.id(), ident.PublicKey{}, c.vault.LinkOf(step, 0, 1, 2, 3))
		})
	}
	wantErr(t, s.Adopt(c.id(), ident.PublicKey{}, link), member.ErrFull)
	c.freeze(0, c.renewal(0, 1, 2, 3))
	mustNot(t, s.Adopt(c.id(), ident.PublicKey{}, link))
	wantErr(t, s.Adopt(c.id(), ident.PublicKey{}, c.vault.LinkOf(c.vault.Lane(ledgertest.Key("new")).Snapshot("no vote", 1), 0, 1, 2, 3)), member.ErrFull)
}

// An undo is never refused for its size, and each takes the place of the one before.
func TestRepeatedUndosAddNothing(t *testing.T) {
	t.Parallel()
	c := newCourt(t, atOnce)
	id, cert, _ := c.undoneRelease()
	s := c.limit(func(cfg *member.Config) { cfg.Capacity = func() int64 { return 1 << 30 } })
	mustNot(t, s.Release(c.id(), cert))
	var sizes []int64
	for _, clock := range []int64{1 << 40, 1, 1 << 40} { // they differ in length
		u := ledger.Undo{Vault: c.id(), Charter: c.id(), Release: id, Clock: clock}
		must(s.Undo(c.id(), must(ledger.SignUndo(c.vault.Owner, u))))
		used, _ := s.Fullest()
		sizes = append(sizes, used)
	}
	if sizes[2] != sizes[0] {
		t.Errorf("the count has grown: %d", sizes)
	}
}

// A node that is restarted every day never sweeps.
func TestLedgersAreMeasuredAfterAStart(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	c.run(c.lane, large(c.lane, "one"))
	mustNot(t, c.stores[0].Close())
	must(member.Rebuild(c.config(0)))
	s := open(t, c.config(0))
	s.MeasureOnce()
	if used, _ := s.Fullest(); used < filesIn(c.dirs[0])/2 {
		t.Errorf("%d bytes are counted", used)
	}
}

// A steward must be able to tell a holder that has used up its part from a ledger without room.
func TestRepeatedReceiptsFillOnlyTheirSignersPart(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 5)
	lane := w.device("laptop")
	step := withThree(lane, 2)
	w.run(lane, step)
	mustNot(t, w.stores[0].Close())
	cfg := config(w.dirs[0], w.vault, 0)
	cfg.Reserve, cfg.Free = 1<<18, func() int64 { return 1 << 18 }
	w.stores[0] = open(t, cfg)
	unheld := func(s custody.Segment, _ ident.PublicKey, _ time.Time) []int {
		if s.Held[3] == custody.Nowhere {
			return []int{3}
		}
		return nil
	}
	add := func(m, segment, i int) error {
		receipt := w.moved(m, time.Duration(i)*time.Millisecond, shard(step, segment, 3))
		return w.stores[0].AddPlacement(w.id(), receipt, w.vault.Members[m].Certificate, unheld)
	}
	untilFull(t, func(i int) error { return add(3, 0, i) })
	wantErr(t, add(3, 1, 0), member.ErrSignerFull)
	mustNot(t, add(4, 1, 0))
}
