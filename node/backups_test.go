package node

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/backupwatch"
	"holdfast/node/identity"
	"holdfast/node/nodetest"
	"holdfast/node/volume"
	"holdfast/p2p/network"
)

func TestOnlyCompleteSnapshotsAreBackups(t *testing.T) {
	t.Parallel()
	b := nodetest.NewBench(t, 4)
	_, err := b.Ledgers.Accept(t.Context(), b.Vault.Signed)
	must(t, err)
	adopt := func(l *ledgertest.Lane, step ledgertest.Step) {
		link, err := b.Vault.Link(step).Encode()
		must(t, err)
		must(t, b.Ledgers.Adopt(t.Context(), b.Vault.ID(), link, step.Body))
		l.Advance(step)
	}
	s := newSafety(b.Clock.Now)
	s.readsBackups = true
	want := func(count int, newest ident.CID) {
		t.Helper()
		b.Clock.Advance(time.Minute)
		if h := s.vaults(b.Stores(), nil, noMargin)[0].backups; h == nil || len(h.Times) != count || h.Newest.Entry != newest {
			t.Fatalf("want %d backups: %+v", count, h)
		}
	}
	owner, lane := b.Vault.OwnerLane(), b.Vault.Lane(ledgertest.Key("device"))
	adopt(owner, owner.Enrol(b.Vault.Grant(lane.Key, ledger.Full)))
	want(0, ident.CID{})
	first := lane.Snapshot("first", 1)
	adopt(lane, first)
	checkpoint := lane.Commit("checkpoint", 1)
	checkpoint.Body.Partial = true
	adopt(lane, lane.Finish(checkpoint))
	want(1, first.Entry.CID())
	second := lane.Snapshot("second", 1)
	adopt(lane, second)
	want(2, second.Entry.CID())
}

// The invariant of the alarm for a silent participant, whatever happens to the node that watches it:
//   - a route is told only after three days without a backup, and once for each last backup;
//   - a sound node tells it once three of the longest intervals have passed too;
//   - the alert stands, and no end is told, until there is a newer backup or the participant is removed.
func TestSilenceIsToldOnceAndEndsOnlyByABackupOrARemoval(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	webhook, got := inbox(t)
	alarms, ends := 0, 0
	for range 20 {
		w := &silenceWorld{T: t, random: random, dir: t.TempDir(), webhook: webhook, got: got, now: ledgertest.Start(), toldOf: -1}
		w.restart()
		for range 150 {
			w.step()
		}
		alarms, ends = alarms+w.alarms, ends+w.ends
	}
	if alarms < 20 || ends < 20 {
		t.Errorf("the search has met only %d alarms and %d ends", alarms, ends)
	}
}

// silenceWorld is one participant, and a node with one route.
type silenceWorld struct {
	*testing.T
	random *rand.Rand
	dir    string

	webhook string
	got     chan string

	now     time.Time // the true time
	backups []time.Time
	longest time.Duration // of the intervals between them
	pausing bool
	removed bool

	watch    *backupwatch.Watch
	notifier *notifier
	started  time.Time

	toldOf       int // how many backups there were at the last alarm
	open         bool
	alarms, ends int
}

func (w *silenceWorld) oneIn(n int) bool { return w.random.IntN(n) == 0 }

func (w *silenceWorld) restart() {
	w.watch, w.started = backupwatch.Open(w.dir), w.now
	var err error
	w.notifier, err = newNotifier(w.dir, notify.Config{Webhook: w.webhook}, identity.Keyring{})
	must(w.T, err)
}

func (w *silenceWorld) pause() time.Duration {
	if len(w.backups) == 0 {
		return 0
	}
	return w.now.Sub(w.backups[len(w.backups)-1])
}

func (w *silenceWorld) mustStand() bool { return w.open && !w.removed && len(w.backups) == w.toldOf }

func (w *silenceWorld) hear(message string) {
	isEnd := strings.Contains(message, "node_recovered")
	switch {
	case isEnd && w.mustStand():
		w.Fatalf("the end is told without a cause: %s", message)
	case isEnd:
		w.open = false
		w.ends++
	case w.pause() <= 72*time.Hour, w.toldOf == len(w.backups):
		w.Fatalf("after %v, and an alarm at backup %d of %d: %s", w.pause(), w.toldOf, len(w.backups), message)
	default:
		w.open, w.toldOf = true, len(w.backups)
		w.alarms++
	}
}

func (w *silenceWorld) step() {
	w.now = w.now.Add(time.Duration(1+w.random.IntN(24)) * time.Hour)
	w.pausing = w.pausing != w.oneIn(12)
	w.removed = w.removed || w.oneIn(400)
	if !w.pausing && !w.removed {
		w.longest = max(w.longest, w.pause())
		w.backups = append(w.backups, w.now)
	}
	if w.oneIn(4) {
		w.restart()
	}
	f := w.facts()
	isSound := w.oneIn(2)
	if !isSound {
		w.harm(&f)
	}
	r, err := w.watch.Look(f)
	must(w.T, err)
	s := Status{State: StateServing, Started: w.started, Volumes: []volume.Status{{}}, Backups: &r, Alerts: ofBackups(&r, false)}
	stands := slices.ContainsFunc(s.Alerts, func(a Alert) bool { return a.Severity == Warning })
	if w.mustStand() && !stands {
		w.Fatalf("the alert has ended without a cause: %+v", f)
	}
	hasEnded := w.removed || w.pause() <= 72*time.Hour
	if isSound && hasEnded && stands {
		w.Fatalf("the alert stands after %v: %+v", w.pause(), f)
	}
	must(w.T, w.notifier.send(w.Context(), s, f.Now))
	for len(w.got) > 0 {
		w.hear(<-w.got)
	}
	const oneRun = 3 * time.Hour // the backups within it count as one, and a backup may be so late
	isDue := !w.removed && w.pause() > max(72*time.Hour, 3*(w.longest+oneRun))+oneRun
	if isSound && isDue && !w.mustStand() {
		w.Fatalf("no alarm after %v: %+v", w.pause(), f)
	}
}

// facts spreads the backups over two vaults, as after a move.
func (w *silenceWorld) facts() backupwatch.Facts {
	o := backupwatch.Owner{Participant: network.Participant{Label: "cafe", State: network.Current}, Claims: true}
	if w.removed {
		o.State = network.Removed
	}
	for i, at := range w.backups {
		if i == 0 || i == 30 {
			o.Vaults = append(o.Vaults, backupwatch.Stored{Member: true, CaughtUp: true, History: &backupwatch.History{}})
		}
		h := o.Vaults[len(o.Vaults)-1].History
		h.Times, h.Newest = append(h.Times, at), backupwatch.Backup{Entry: ident.SumDagCBOR(fmt.Append(nil, i)), Time: at}
	}
	return backupwatch.Facts{Now: w.now, ClockTrusted: true, VaultsListed: true, Owners: []backupwatch.Owner{o}}
}

// harm changes what the node sees in one look.
func (w *silenceWorld) harm(f *backupwatch.Facts) {
	jump := time.Duration(1+w.random.IntN(2000)) * time.Hour
	o := &f.Owners[0]
	if len(o.Vaults) == 0 {
		return
	}
	newest := &o.Vaults[len(o.Vaults)-1]
	harms := []func(){
		func() { f.Now, f.ClockTrusted = f.Now.Add(jump), false },
		func() { f.Now = f.Now.Add(-jump) }, // unnoticed, as after a restart without the file clock
		func() { f.VaultsListed, o.Vaults = false, nil },
		func() { newest.History = nil },
		func() { newest.History.Newest.Time = w.now }, // the same entry with a new certificate
		func() { // a ledger that is fetched again
			for i := range o.Vaults {
				o.Vaults[i].CaughtUp = false
			}
			newest.History = &backupwatch.History{}
		},
	}
	harms[w.random.IntN(len(harms))]()
}
