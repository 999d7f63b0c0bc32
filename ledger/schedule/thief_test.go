package schedule

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// For a longer run: go test ./ledger/schedule -run TestStolenSegments -thefts 10000
var thefts = flag.Int("thefts", 24, "how many schedules TestStolenSegments plays")

// theft is one schedule of two devices, against real stores. One is stolen: it brings the other's
// segments in its own lane, before and after they are certified. The thief also has the liar and
// the network, so every certificate arrives where and when he wants, void or not, and he asks
// for the release of anything under requests that have passed.
type theft struct {
	*shop
	random        *rand.Rand
	victim, thief *track
	snapshots     []*snapshot // of both
	releases      []taken
	released      map[ident.CID]bool // targets of those
	story         []string
}

// track is one lane of a theft.
type track struct {
	*world
	papers   *papers
	name     string
	pair     []int           // the members that it mostly talks to
	top      int             // its highest final entry
	attempts map[int64]int64 // made at a height
	shown    [liar]int64     // up to which height each member was given the final entries
}

// snapshot is an entry that brings one segment.
type snapshot struct {
	*track
	id      int
	step    ledgertest.Step
	segment ident.CID
	number  int64
	needs   []ident.CID
}

func (s *snapshot) String() string { return fmt.Sprintf("%s's entry %d", s.name, s.id) }

func (s *snapshot) isFinal() bool { return s.decided(s.id) }

func (s *snapshot) isCertified() bool {
	return slices.ContainsFunc(s.certs, func(c subject) bool { return c.entry == s.id })
}

// taken is a certified release.
type taken struct {
	segment     ident.CID
	certificate []byte
}

// plot is steps that keep their order among those of other plots.
type plot []func()

func (h *theft) tell(format string, args ...any) {
	h.story = append(h.story, fmt.Sprintf(format, args...))
}

func (h *theft) newTrack(name string, number int) *track {
	w, p := h.world(h.device(fmt.Sprint(name, number)), h.random)
	return &track{world: w, papers: p, name: name, pair: h.random.Perm(liar)[:2], attempts: map[int64]int64{}}
}

// draft makes an entry after a lane's highest final one. It brings a new segment or that of another
// snapshot, and refers to some that final entries have brought.
func (h *theft) draft(k *track, copied *snapshot) *snapshot {
	l := *k.papers.lane
	if k.top != 0 {
		l = *k.papers.lanes[k.top]
		l.Advance(k.papers.steps[k.top])
	}
	s := &snapshot{track: k, id: k.add(entry{height: l.Height + 1, prev: k.top}), number: l.Count}
	c := l.Commit(fmt.Sprint("entry ", s.id), 1)
	if copied != nil {
		c.Body.Segments = must(ledger.ParseSnapshotBody(copied.step.Body)).Segments
		c.Promise(&l)
	}
	own := l.Key.Public()
	set := ledger.Set{Lane: own}.With(own, ident.CID{}, ledger.NewSpans(s.number))
	for _, o := range h.snapshots {
		if !o.isFinal() || h.isTaken(o.segment) || h.random.IntN(3) > 0 || o.track != k && h.random.IntN(2) == 0 {
			continue
		}
		lane, upto := o.step.Entry.Lane, ident.CID{}
		if o.track != k {
			upto = o.papers.steps[o.top].Entry.CID()
		}
		set = set.With(lane, upto, set.Numbers(lane).Union(ledger.NewSpans(o.number)))
		s.needs = append(s.needs, o.segment)
	}
	c.Refs = set.Full()
	s.step = l.Finish(c)
	s.segment = s.step.Segments()[0]
	s.needs = append(s.needs, s.segment)
	k.papers.steps[s.id], k.papers.lanes[s.id] = s.step, &l
	h.snapshots = append(h.snapshots, s)
	h.tell("%v of height %d, a copy of %v, needs %s", s, l.Height+1, copied, s.needs)
	return s
}

func (h *theft) isTaken(segment ident.CID) bool {
	return slices.ContainsFunc(h.releases, func(r taken) bool { return r.segment == segment })
}

// members returns those to whom a lane's writer talks next.
func (k *track) members() []int {
	if k.random.IntN(8) == 0 {
		return k.random.Perm(liar)[:2+k.random.IntN(2)]
	}
	return k.pair
}

// teach gives a member a lane's final entries up to a height.
func (h *theft) teach(k *track, m int, upto int64) {
	for k.shown[m] < upto {
		s := k.final[height{height: k.shown[m] + 1}]
		for _, c := range k.certs { // the member may hold a later certificate than the one that became final
			if c.entry == s.entry && c.attempt > s.attempt {
				s = c
			}
		}
		err := k.voters[m].take(k.facts, s, false)
		h.tell("%d catches up with %s's entry %d: %v", m, k.name, s.entry, err)
		k.shown[m]++
	}
}

// offer asks for votes at the next attempt, and withholds the certificate.
func (h *theft) offer(s *snapshot) {
	at := place{height: s.entries[s.id].height}
	at.attempt = s.attempts[at.height]
	s.attempts[at.height]++
	members := s.members()
	for _, m := range members {
		h.teach(s.track, m, at.height-1)
		if at.attempt > 0 {
			s.question(m, at)
		}
	}
	for _, m := range members {
		s.ask(m, subject{at, s.id})
	}
	h.tell("%v is offered to %v at attempt %d: votes %03b", s, members, at.attempt, s.votes[subject{at, s.id}])
}

// complete gathers the acks for an entry's latest certificate.
func (h *theft) complete(s *snapshot) {
	at := place{height: s.entries[s.id].height}
	c := s.highest(at.at(s.attempts[at.height]), s.id)
	if c.entry == 0 {
		return
	}
	members := s.members()
	for _, m := range members {
		h.teach(s.track, m, at.height-1)
		s.show(m, c, true)
	}
	if s.isFinal() && s.entries[s.top].height < at.height {
		s.top = s.id
	}
	h.tell("%v is certified to %v: acks %03b", s, members, s.acks[c])
}

// commit takes an entry to its end, if the members let it.
func (h *theft) commit(draft func() *snapshot) plot {
	var s *snapshot
	return plot{func() { s = draft(); h.offer(s) }, func() { h.complete(s) }}
}

// bury has an entry certified, and makes it void by another at its height and one above.
func (h *theft) bury(k *track, draft func() *snapshot) plot {
	fresh := func() *snapshot { return h.draft(k, nil) }
	return slices.Concat(plot{func() { h.offer(draft()) }}, h.commit(fresh), h.commit(fresh))
}

// haunt shows a member the certificates of a lane that are not final, or some of them. Mostly it
// waits until they are void: who holds one before binds later attempts to it.
func (h *theft) haunt(k *track, m int) {
	early := h.random.IntN(10) == 0
	for _, c := range k.certs {
		due := early || c.height <= k.entries[k.top].height
		if due && !k.decided(c.entry) && c.height > k.shown[m] && h.random.IntN(3) > 0 {
			h.teach(k, m, c.height-1)
			h.tell("%d is shown %s's entry %d: %v", m, k.name, c.entry, k.voters[m].take(k.facts, c, false))
		}
	}
}

// revive offers an entry again whose certificate was withheld or replaced, to any two members.
func (h *theft) revive(k *track) {
	for _, s := range h.snapshots {
		if s.track == k && s.entries[s.id].prev == k.top && s.isCertified() && h.random.IntN(2) == 0 {
			k.pair = h.random.Perm(liar)[:2]
			h.offer(s)
			if h.random.IntN(2) == 0 {
				h.complete(s)
			}
		}
	}
}

// release asks for some snapshots to go, final or not, and then for the segments that they need.
func (h *theft) release() {
	var targets, segments []ident.CID
	for _, s := range h.snapshots {
		if s.isCertified() && h.random.IntN(3) == 0 {
			targets, segments = append(targets, s.step.Entry.CID()), append(segments, s.needs...)
			h.tell("the release of %v is requested", s)
		}
	}
	if len(targets) == 0 {
		return
	}
	request := h.vault.Request(h.vault.Owner, ledger.RequestRelease, targets...)
	for m, store := range h.stores {
		h.tell("%d takes the request: %v", m, store.Request(h.vault.ID(), request, ident.Signed{}))
	}
	h.passed += time.Minute
	slices.SortFunc(segments, ident.CID.Compare)
	for _, segment := range slices.Compact(segments) {
		release := h.vault.Release(request.CID(), segment)
		var consents []ident.Signed
		for m, store := range h.stores {
			consent, err := store.Consent(h.vault.ID(), ident.PublicKey{}, release)
			h.tell("%d consents to the release of %s: %v", m, segment, err)
			if err == nil {
				consents = append(consents, consent)
			}
		}
		if len(consents) < 2 {
			continue
		}
		certificate, _, err := ledger.NewReleaseCertificate(release, append(consents, h.vault.Members[liar].ConsentTo(release)), h.vault.Charter)
		if err != nil {
			h.t.Fatal(err)
		}
		h.releases = append(h.releases, taken{segment, certificate})
		for _, id := range targets {
			h.released[id] = true
		}
	}
}

// announce gives a member the release certificates. It refuses those whose segments it lacks.
func (h *theft) announce(m int) {
	for _, r := range h.releases {
		h.tell("%d takes the release of %s: %v", m, r.segment, h.stores[m].Release(h.vault.ID(), r.certificate))
	}
}

// meddle is one thing that the network or the owner does.
func (h *theft) meddle() {
	k, m := h.thief, h.random.IntN(liar)
	if h.random.IntN(4) == 0 {
		k = h.victim
	}
	switch what := h.random.IntN(22); {
	case what < 9:
		for m := range liar {
			h.haunt(k, m)
		}
	case what < 13:
		h.teach(k, m, k.entries[k.top].height)
	case what < 17:
		h.release()
	case what < 19:
		h.announce(m)
	case what < 21:
		h.revive(k)
	case h.random.IntN(4) == 0:
		h.tell("%d is killed", m)
		h.crash(m)
	}
}

// plots returns what the two devices do. The victim's next entry is there before it is offered:
// the liar holds shards of it.
func (h *theft) plots() (victim, thief plot) {
	next := h.draft(h.victim, nil)
	own := func() *snapshot {
		lost := slices.ContainsFunc(h.snapshots, func(s *snapshot) bool { return s.segment == next.segment && s.isFinal() })
		if lost || next.entries[next.id].prev != next.top {
			next = h.draft(h.victim, nil)
		}
		return next
	}
	stolen := func() *snapshot {
		if own(); len(h.snapshots) == 1 || h.random.IntN(2) == 0 {
			return h.draft(h.thief, next)
		}
		return h.draft(h.thief, h.snapshots[h.random.IntN(len(h.snapshots))])
	}
	for range 2 + h.random.IntN(2) {
		if h.random.IntN(8) == 0 { // it has died with a certificate
			victim = append(victim, h.bury(h.victim, own)...)
		}
		victim = append(victim, h.commit(own)...)
	}
	for i := range 2 {
		if h.random.IntN(4) > 2*i {
			thief = append(thief, h.bury(h.thief, stolen)...)
		} else {
			thief = append(thief, h.commit(stolen)...)
		}
	}
	return victim, thief
}

// judge looks for what must never be. At the end every member has all that is final.
func (h *theft) judge(end bool) error {
	if broken := slices.Concat(h.victim.broken, h.thief.broken); len(broken) > 0 {
		return fmt.Errorf("%v", broken)
	}
	brought := map[ident.CID]*snapshot{}
	for _, s := range h.snapshots {
		if !s.isFinal() {
			continue
		}
		if other := brought[s.segment]; other != nil {
			return fmt.Errorf("%v and %v are final, and bring one segment", other, s)
		}
		brought[s.segment] = s
	}
	for _, s := range h.snapshots {
		if !s.isFinal() || h.released[s.step.Entry.CID()] {
			continue
		}
		for _, segment := range s.needs {
			if h.isTaken(segment) {
				return fmt.Errorf("%s is released, and %v needs it", segment, s)
			}
			for m := range liar {
				if err := h.keeps(m, brought[segment], end); err != nil {
					return fmt.Errorf("%v needs %s: member %d %w", s, segment, m, err)
				}
			}
		}
	}
	return nil
}

// keeps says what is wrong with a member's word about the segment of a final entry.
func (h *theft) keeps(m int, s *snapshot, end bool) error {
	store := h.stores[m]
	if !end && !s.acks[s.final[height{height: s.entries[s.id].height}]].has(m) && s.shown[m] < s.entries[s.id].height {
		return nil
	}
	in := must(store.Introduced(h.vault.ID(), s.segment))
	if in.State != ledger.SegmentCertified || end && in.Entry != s.step.Entry.CID() {
		return fmt.Errorf("has %v, and reports state %d by entry %s", s, in.State, in.Entry)
	}
	if !end {
		return nil
	}
	if _, ok := must(store.Custody(h.vault.ID())).Find(s.segment); !ok {
		return fmt.Errorf("has %v, and knows no holders", s)
	}
	return nil
}

// play interleaves the plots, and then lets all catch up.
func (h *theft) play() error {
	victim, thief := h.plots()
	lead := min(h.random.IntN(16), 5) // steps that the thief is ahead: burying takes five
	for ; len(victim)+len(thief) > 0; lead-- {
		p := &thief
		if len(thief) == 0 || len(victim) > 0 && lead <= 0 && h.random.IntN(3) > 0 {
			p = &victim
		}
		(*p)[0]()
		*p = (*p)[1:]
		if h.random.IntN(3) > 0 {
			h.meddle()
		}
		if err := h.judge(false); err != nil {
			return err
		}
	}
	h.release()
	for m := range liar {
		for _, k := range []*track{h.victim, h.thief} {
			h.teach(k, m, k.entries[k.top].height)
		}
		h.announce(m)
	}
	return h.judge(true)
}

// TestStolenSegments: whatever a stolen device and a liar do, no segment that a final, unreleased
// entry needs is released, or forgotten by a member that has the entry.
func TestStolenSegments(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	seed := seeded.Seed(t)
	const perVault = 8
	var finals, void, releases int
	for first := 0; first < *thefts; first += perVault {
		t.Run(fmt.Sprint(first), func(t *testing.T) {
			shop := newShop(t, nil)
			for i := first; i < min(first+perVault, *thefts); i++ {
				h := &theft{shop: shop, random: rand.New(rand.NewPCG(seed, uint64(i))), released: map[ident.CID]bool{}}
				h.victim, h.thief = h.newTrack("victim", i), h.newTrack("thief", i)
				if err := h.play(); err != nil {
					for _, line := range h.story {
						t.Log(line)
					}
					t.Fatalf("schedule %d: %v", i, err)
				}
				finals, releases = finals+len(h.victim.final), releases+len(h.releases)
				void += len(h.thief.certs) - len(h.thief.final)
			}
		})
	}
	t.Logf("%d final entries of victims, %d other certificates of thieves, %d releases", finals, void, releases)
	if finals == 0 || void == 0 || releases == 0 {
		t.Error("the schedules were about nothing")
	}
}
