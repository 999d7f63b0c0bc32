package schedule

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// For a longer run: go test ./ledger/schedule -run TestSiege -sieges 10000
// One of them again: -run 'TestSiege/^123$' -sieges 124
var sieges = flag.Int("sieges", 12, "how many schedules TestSiege plays")

// siege is one schedule in a vault of real stores. A stolen device hoards certificates for rivals of its
// head, and hands them out with the liar before any message of a backup, release, undo or succession.
// At first the clients of those die at any message. Then they live, the liar signs nothing, and they must succeed.
type siege struct {
	*shop
	client
	id            ident.CID
	random        *rand.Rand
	cue           string // the kind of message for which the thief saves his hoard
	pressure      int    // before how many of 16 others he meddles
	honest, thief *pen
	change        *pen // of the owner, while a succession is under way
	revoked       bool // the thief
	consented     bool // a member, to any release
	unfinished    bool // such a release has no certificate
	bids          []*bid
	hoard         []*token
	deletions     []*deletion
	chain         ledger.Chain
	charters      []ledger.Link // by which successors came into force
	story         []string
}

func newSiege(t *testing.T, random *rand.Rand) *siege {
	t.Helper()
	h := &siege{shop: newShop(t, nil), random: random, pressure: []int{0, 0, 1, 2, 8}[random.IntN(5)]}
	cues := []string{
		"consents", "takes release", "undoes", "takes the undo",
		"freezes", "gets the start", "votes for owner", "acknowledges owner", "goes over",
	}
	h.cue = cues[random.IntN(len(cues))]
	h.id, h.chain = h.vault.ID(), must(ledger.NewChain(h.vault.Signed))
	h.honest, h.thief = h.newPen("honest"), h.newPen("thief")
	return h
}

func (h *siege) tell(format string, args ...any) {
	h.story = append(h.story, fmt.Sprintf(format, args...))
}

// note tells a member's answer. It may refuse, but not find its store damaged.
func (h *siege) note(m int, what string, err error) {
	h.tell("%d %s: %v", m, what, err)
	h.require(!errors.Is(err, member.ErrCorrupt), "member %d finds its store damaged", m)
}

func (h *siege) require(ok bool, format string, args ...any) {
	if ok {
		return
	}
	for _, line := range h.story {
		h.t.Log(line)
	}
	h.t.Fatalf(format, args...)
}

// storm runs commands whose clients may die.
func (h *siege) storm() {
	h.client = client{life: -1}
	h.backUp(h.honest, true)
	h.prepare()
	for i := range 1 + h.random.IntN(5) {
		h.client = client{life: h.random.IntN(16), pressed: true}
		switch what := h.random.IntN(16); {
		case what < 5 || i == 0 && what < 13:
			h.life = []int{1, 2, 3, 4, 4, 5, 5, 6, 6}[h.random.IntN(9)] // a release has six messages
			h.release()
		case what < 9 && len(h.deletions) > 0:
			h.undo(h.deletions[h.random.IntN(len(h.deletions))])
		case what < 11:
			m := h.random.Perm(liar)
			h.catchUp(m[0], m[1])
		case what < 13:
			h.backUp(h.honest, false)
		case what < 15 && len(h.charters) == 0:
			h.succeed()
		case what == 15 && h.change == nil && len(h.charters) == 0 && !h.revoked:
			h.revoke()
		}
		h.judgeReleases()
	}
}

func (h *siege) revoke() {
	h.tell("the thief is revoked")
	h.byOwner(h.owner.Revoke(h.thief.empty.Key.Public()))
	h.revoked = true
}

// level has all members catch up with each other.
func (h *siege) level() {
	for _, pair := range [][2]int{{0, 1}, {0, 2}, {1, 0}, {2, 0}, {0, 1}, {0, 2}, {1, 2}, {2, 1}} {
		h.catchUp(pair[0], pair[1])
	}
}

// calm runs the commands that must succeed. A frozen vault needs its successor first.
func (h *siege) calm() {
	h.client = client{life: -1, pressed: true, alone: true}
	h.tell("clients live from here on")
	if h.change == nil && len(h.charters) == 0 && h.random.IntN(3) > 0 {
		h.recover()
	}
	if h.random.IntN(2) == 0 || len(h.charters) > 0 {
		h.level()
	}
	if len(h.charters) == 0 {
		h.require(h.succeed(), "the owner cannot finish a succession")
	}
	h.recover()
	if !h.revoked && h.random.IntN(4) == 0 {
		h.revoke()
	}
}

// recover has both devices append, and takes back every release that an honest member has. The thief's lane
// must go on too once its key is in honest hands: a device that dies between its votes leaves the same rivals.
func (h *siege) recover() {
	if k := h.pick(); k != nil && h.consented {
		h.hand(h.random.IntN(liar), k)
	}
	h.level()
	if len(h.charters) > 0 || h.random.IntN(4) == 0 {
		h.require(h.backUp(h.honest, true), "the honest device cannot append")
	}
	if !h.revoked && (len(h.charters) > 0 || h.consented) && h.random.IntN(2) == 0 {
		h.pressed = false
		h.handOut(h.random.IntN(liar))
		h.level()
		h.require(h.backUp(h.thief, true), "the lane with the rivals cannot go on")
		h.pressed = true
	}
	for _, d := range h.deletions {
		h.level()
		h.judgeReleases()
		// The threat model lets a member refuse a release that was withheld until the next charter.
		if h.knownBy(d) > 0 && !d.withheld && !h.isUndone(d) {
			h.require(h.undo(d) || (d.missed || h.unfinished) && h.undoAfterRenewal(d), "%v cannot be undone", d)
		}
	}
	h.level()
	h.judgeReleases()
	h.judgeCustody()
}

// undoAfterRenewal is the way out if a member's word is in the way that ends only with its charter: a consent
// to another release, or a vote for an entry that needs the segments of one that it has missed. Holders,
// who act on the word of two members and the liar, must keep the shards meanwhile.
func (h *siege) undoAfterRenewal(d *deletion) bool {
	h.require(h.saying(d, ledger.ReleaseCertified) < 2, "members still confirm %v after the undo", d)
	h.require(h.succeed(), "the owner cannot renew the charter")
	h.level()
	return h.undo(d)
}

// saying counts the members that report a state of a release.
func (h *siege) saying(d *deletion, state ledger.ReleaseState) (n int) {
	var nonce [16]byte
	asked := []ident.CID{d.id}
	for m, store := range h.stores {
		signed, err := store.Standing(h.id, nonce, asked)
		if ch := must(store.Charter(h.id)); err == nil && must(ledger.VerifyStanding(signed, ch, ch.Members[m], nonce, asked)).States[0].State == state {
			n++
		}
	}
	return n
}

// isUndone reports whether all members have the certificate of a release's undo.
func (h *siege) isUndone(d *deletion) bool {
	return d.undo != nil && !slices.ContainsFunc(h.stores, func(s *member.Store) bool {
		return !slices.ContainsFunc(must(s.Released(h.id, 1, len(h.deletions))), func(r ledger.Released) bool {
			return r.Undo != nil && must(ledger.ReadReleaseCertificate(r.Cert)).CID() == d.id
		})
	})
}

// judgeReleases holds that no release on which holders may act names a segment that a final snapshot
// needs, unless it deletes that snapshot.
func (h *siege) judgeReleases() {
	for _, d := range h.deletions {
		for _, b := range h.bids {
			if !b.final || slices.Contains(d.targets, b.step.Entry.CID()) || !slices.ContainsFunc(b.needs, d.takes) {
				continue
			}
			stands := d.undo == nil && d.charter == h.vault.Charter.CID() || h.saying(d, ledger.ReleaseCertified) >= 2
			h.require(!stands, "%v takes what %v needs", d, b)
		}
	}
}

func (d *deletion) takes(segment ident.CID) bool { return slices.Contains(d.segments, segment) }

// judgeCustody holds that members who have caught up have every final snapshot, and look after its
// segments unless they are released.
func (h *siege) judgeCustody() {
	for _, b := range h.bids {
		if !b.final {
			continue
		}
		for m, store := range h.stores {
			for _, segment := range b.brings {
				in := must(store.Introduced(h.id, segment))
				h.require(in.State == ledger.SegmentCertified && in.Entry == b.step.Entry.CID(), "member %d has lost %v: state %d", m, b, in.State)
				_, kept := must(store.Custody(h.id)).Find(segment)
				kept = kept || slices.ContainsFunc(h.deletions, func(d *deletion) bool { return d.takes(segment) && !h.isUndone(d) })
				h.require(kept, "member %d does not look after %.4s of %v", m, segment.Hex(), b)
			}
		}
	}
}

// TestSiege: whatever is handed out and whoever dies, no segment that a final, unreleased snapshot needs is
// released. Afterwards every release can be undone, the owner finishes a succession, and devices append.
func TestSiege(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	seed := seeded.Seed(t)
	var played, void, releases int
	for i := range *sieges {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			h := newSiege(t, rand.New(rand.NewPCG(seed, uint64(i))))
			h.storm()
			h.calm()
			played, releases = played+1, releases+len(h.deletions)
			void += len(slices.DeleteFunc(h.hoard, func(k *token) bool { return k.final }))
		})
	}
	t.Logf("%d schedules, %d certificates of void entries, %d releases", played, void, releases)
	if played == *sieges && (void == 0 || releases == 0) {
		t.Error("the schedules were about nothing")
	}
}
