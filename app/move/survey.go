package move

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/gateway/bucketcopy"
	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/p2p/poll"
	"holdfast/snapshot/loss"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/replica"
)

// ErrNoSuchItem says that a name in Choose means nothing in the old vault.
var ErrNoSuchItem = errors.New("the vault has nothing of that name to leave behind")

// leastID is how many digits name a snapshot. Fewer might be the name of a bucket.
const leastID = 8

// Survey is what a pass has found in the old vault.
type Survey struct {
	Charter   ledger.Charter
	LongPast  longpast.Rule
	Now       time.Time
	Addresses []string // of its members that answer

	Stopped    bool  // the old vault has no quorum, so today's files go first
	Today      int64 // the room that this machine's last backups take; 0 if it is not counted
	Everything int64 // that all takes which is carried

	Snapshots, Objects int
	Holds              []StrictHold
	Revoked            []Maker // whose snapshots may be a thief's
	Buckets            bucketcopy.Contents
	States             []HeldState
	Unreadable         error    // why the buckets cannot be read at all
	Doubts             []string // why the vault may have data that is not carried
	Deleted            Deleted  // zero unless the source is an off-site copy

	Fork      branch.Fork // likewise
	Undecided bool        // one of Doubts asks for Config.Branch or Config.OtherBranch

	released        map[ident.CID]bool // segments
	skip, notStrict map[ident.CID]bool
	skipped         []catalog.Snapshot
}

// IsReleased reports whether the old vault has released a segment, so that nothing of it is carried.
func (s Survey) IsReleased(segment ident.CID) bool { return s.released[segment] }

// StrictHold is a snapshot that not even the guardians can delete.
type StrictHold struct {
	Snapshot catalog.Snapshot
	Until    time.Time
	Left     bool // the hold stays behind
}

// Weakened reports whether a vault whose strict holds reach so far would make the hold a plain one.
func (h StrictHold) Weakened(now time.Time, limit time.Duration) bool {
	return !h.Left && h.Until.After(now.Add(limit))
}

// Maker is a device, and how many snapshots it has made.
type Maker struct {
	Device    string
	Snapshots int
}

// source is the old vault during one pass.
type source struct {
	*vault.Session
	standing poll.Standing
	buckets  *bucketcopy.Source // nil if they cannot be read
	writer   ident.PublicKey    // the device of their gateway
	losses   loss.Book
	held     []ident.CID // the states of the buckets that have holds
	seconds  []Seconds
	scratch  string   // the cache of a copy, which goes with the source
	branches Branches // of that copy
	kept     []int    // the other ones whose snapshots are carried
	Survey

	bucketState *bucketview.State // nil if the vault has never had buckets

	counted bool // sizes and newest are known
	sizes   sizes
	newest  map[ident.CID]bool // the last snapshot of each source
	last    []catalog.Snapshot // see lastBackups
}

func (s *source) close() {
	if s.buckets != nil {
		s.buckets.Close()
	}
	_ = s.Close() // it has written caches only
	if s.scratch != "" {
		_ = linkguard.RemoveAll(s.scratch) // the next pass removes what stays
	}
}

// openSource needs one member that answers. It passes over a device whose rights have ended.
func (m *Move) openSource(ctx context.Context) (*source, error) {
	if m.Copy != nil {
		return m.openCopy(ctx)
	}
	refusal := fmt.Errorf("vault %s: %w", m.Name, ErrMayNotRead)
	for _, name := range m.readers() {
		s, err := m.openAs(ctx, name)
		if !errors.Is(err, replica.ErrNoRight) && !errors.Is(err, ledger.ErrForbidden) && !errors.Is(err, ledger.ErrRevoked) {
			return s, err
		}
		refusal = fmt.Errorf("vault %s: %w: %w", m.Name, ErrMayNotRead, err)
	}
	return nil, refusal
}

func (m *Move) openAs(ctx context.Context, name string) (_ *source, err error) {
	o, s := m.Options, &source{}
	o.Reads = true
	if s.Session, err = vault.Open(ctx, m.Home, name, o); err != nil {
		return nil, err
	}
	if s.standing, err = s.Replica.SyncToJudge(ctx); err == nil {
		err = s.Replica.CheckRead()
	}
	if err == nil {
		err = m.survey(ctx, s)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (m *Move) survey(ctx context.Context, s *source) error {
	s.Survey = Survey{Charter: s.Session.Replica.Charter(), LongPast: longpast.Of(s.Replica.Chain()), Now: s.Replica.Options.Now(), Addresses: answering(s.Session)}
	s.released = s.Replica.Releases.Segments
	if st := s.standing; len(st.Older) > 0 {
		s.Doubts = append(s.Doubts, "the members show less than this machine has seen before")
	} else if st.Freshness != ledger.FreshProven && !m.ownSeatsKnowAll(s) {
		s.Doubts = append(s.Doubts, st.Shortfall()+", and the others may know newer data")
	}
	s.Doubts = append(s.Doubts, m.doubtsOfForks(s)...)
	s.Stopped = m.Copy == nil && m.Stage == Copying && !s.Replica.Voters().Accept()
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	if err != nil {
		return err
	}
	used := m.surveySnapshots(s, all)
	if err := m.surveyBuckets(ctx, s); err != nil {
		return err
	}
	m.surveyStates(ctx, s, used)
	s.surveySeconds(ctx)
	for _, name := range m.fresh {
		if !used[name] && !s.Buckets.Used[name] {
			return fmt.Errorf("%.100q: %w", name, ErrNoSuchItem)
		}
	}
	m.fresh = nil
	return m.surveySizes(ctx, s, all)
}

// answering returns where this machine has reached the members.
func answering(s *vault.Session) []string {
	if addrs := s.Replica.AnsweringAddrs(); len(addrs) > 0 {
		return addrs
	}
	return s.Replica.Profile.Bootstrap
}

// surveySnapshots returns the names in Leave and Skip that mean a snapshot.
func (m *Move) surveySnapshots(s *source, all []catalog.Snapshot) (used map[string]bool) {
	used, s.skip, s.notStrict = map[string]bool{}, map[ident.CID]bool{}, map[ident.CID]bool{}
	kept := s.Replica.History.Kept()
	for _, snap := range all {
		id, until := snap.Link.CID, ledger.Time(kept[snap.Link.CID].StrictUntil)
		s.skip[id] = names(m.Skip, snap, used)
		if s.Now.Before(until) {
			s.notStrict[id] = names(m.Leave, snap, used)
			s.Holds = append(s.Holds, StrictHold{snap, until, s.skip[id] || s.notStrict[id]})
		}
		if s.skip[id] {
			s.skipped = append(s.skipped, snap)
		} else {
			s.count(snap)
		}
	}
	return used
}

// names reports whether a list has a snapshot's ID, and notes the names that do.
func names(list []string, snap catalog.Snapshot, used map[string]bool) (found bool) {
	for _, name := range list {
		if ref := typed.Ref(name); len(ref) >= leastID && strings.HasPrefix(snap.ID(), ref) {
			found, used[name] = true, true
		}
	}
	return found
}

func (s *source) count(snap catalog.Snapshot) {
	if snap.Kind() == datakind.Objects {
		s.Survey.Objects += int(snap.Items())
	} else if !snap.Info.Partial {
		s.Survey.Snapshots++
	}
	if !s.Replica.History.Revoked[snap.Link.Entry.Lane] {
		return
	}
	i := slices.IndexFunc(s.Revoked, func(m Maker) bool { return m.Device == snap.Device })
	if i < 0 {
		i, s.Revoked = len(s.Revoked), append(s.Revoked, Maker{Device: snap.Device})
	}
	s.Revoked[i].Snapshots++
}

// surveyBuckets goes on without buckets that cannot be read: the snapshots may still be saved.
func (m *Move) surveyBuckets(ctx context.Context, s *source) (err error) {
	state := bucketview.Inspect(ctx, s.Replica)
	if state != nil {
		s.bucketState = state
		s.writer, s.Doubts = state.Commit.Lane, append(s.Doubts, m.doubtsOf(state)...)
		s.losses, _ = loss.ParseBook(state.Notice) // status reports one that cannot be read
	}
	if s.buckets, s.Unreadable = bucketcopy.Open(ctx, s.Session, s.standing, m.BucketsAt); s.Unreadable != nil {
		s.buckets = nil
		return ctx.Err()
	}
	if err := m.keepClosed(ctx, s); err != nil {
		return err
	}
	if s.buckets.Doubt != nil {
		s.Doubts = append(s.Doubts, "in the buckets, "+s.buckets.Doubt.Error())
	}
	s.Buckets, err = bucketcopy.Survey(ctx, s.buckets, m.choice())
	return err
}

// doubtsOf names a gateway that the switch cannot stop, and the sudden losses whose earlier states stay behind.
func (m *Move) doubtsOf(state *bucketview.State) (doubts []string) {
	if state.Running && !m.isOwn(state.Commit.Lane) {
		doubts = append(doubts, fmt.Sprintf("the gateway on device %s still runs, and what it writes from now on stays behind", state.Writer))
	}
	book, _ := loss.ParseBook(state.Notice) // status reports one that cannot be read
	for _, l := range book.Losses {
		staysBehind := !l.Kept && !l.Expired
		if staysBehind && m.BucketsAt.IsZero() && !slices.Contains(m.Skip, l.Bucket) {
			doubts = append(doubts, fmt.Sprintf("bucket %s has suddenly lost data, which is not carried; "+
				"--buckets-at %s carries all buckets as they were before",
				l.Bucket, time.UnixMilli(l.Since).UTC().Format(time.RFC3339Nano)))
		}
	}
	return doubts
}

// lossesToCarry returns nil after the switch, when the new vault has a book of its own. A state from before a loss has no such loss.
func (p *pass) lossesToCarry() *bucketcopy.Losses {
	if p.Stage == Moved || p.from.buckets.Unreadable != nil {
		return nil
	}
	book := p.from.losses.Clone()
	book.End(func(l loss.InBucket) bool { return !p.BucketsAt.IsZero() && p.BucketsAt.UnixMilli() <= l.Since })
	return &bucketcopy.Losses{Book: book, OpenAt: func(ctx context.Context, at time.Time) (*bucketcopy.Source, error) {
		return bucketcopy.Open(ctx, p.from.Session, p.from.standing, at)
	}}
}

func (m *Move) choice() bucketcopy.Choice {
	return bucketcopy.Choice{Skip: m.Skip, Leave: m.Leave, OnlyAdd: m.Stage == Moved}
}
