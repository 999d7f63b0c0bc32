package bucketview

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket/journal"
	"holdfast/bucket/tablestore"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/placement/holdings"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// MostUncommitted is how long writes may stay in open logs, where nothing audits them.
const MostUncommitted = 24 * time.Hour

// State is what the ledger and the seats say of a vault's buckets. The seats' part is their claim.
type State struct {
	tablestore.Report        // only Commit is set if Blind, Deleted or Err is
	Writer            string // the name of its device
	Asked             time.Time

	Blind    bool  // this device cannot read them, so it cannot ask for the open logs
	LacksKey bool  // it is Blind only because it has missed a change of the vault's key
	Deleted  bool  // every commit was deleted, and the vault has snapshots
	Err      error // why the newest commit could not be read
}

// Inspect asks the seats for the open logs, and reads no table. Sync has to be called before. It returns nil for a vault
// that has never had a bucket commit.
func Inspect(ctx context.Context, rep *replica.Replica) *State {
	newest, live, snapshots := survey(ctx, rep)
	if !newest.Entry.Defined() {
		return nil
	}
	s := &State{Report: tablestore.Report{Commit: newest}, Asked: rep.Options.Now()}
	switch {
	case !live && snapshots:
		s.Deleted = true
	case !live, newest.Released && len(rep.Profile.Identities) == 0:
		s.Err = fmt.Errorf("%w: commit %.8s was deleted", tablestore.ErrUnusable, newest.Entry.Hex())
	case len(rep.Profile.Identities) == 0:
		s.Blind = true
	default:
		l := commits.AsOf(rep, poll.Standing{})
		defer l.Close()
		report, err := tablestore.Inspect(ctx, l)
		if errors.Is(err, tablestore.ErrNoTable) { // a gateway has only made its claim
			return nil
		}
		if LacksKeyFor(rep, err) && !newest.Released {
			s.Blind, s.LacksKey = true, true
			break
		}
		if s.Err = err; err == nil {
			s.Report = report
		}
	}
	s.Writer = rep.History.DeviceName(s.Commit.Lane)
	return s
}

// survey returns the newest commit by its time, and whether any commit, and any snapshot, is not deleted.
func survey(ctx context.Context, rep *replica.Replica) (newest tablestore.Commit, live, snapshots bool) {
	for _, lane := range rep.DeviceLanes() {
		var last *history.Link
		// Any device that adds can name the source. For a reader, tablestore.Inspect sorts those out.
		writes := len(rep.Profile.Identities) > 0 || rep.History.Grants[lane].Rights != ledger.Append
		for i, l := range rep.History.Lanes[lane] {
			kept := !rep.Releases.IsForgotten(l.CID)
			if snapshots = snapshots || kept && l.IsSnapshot(); writes && l.IsBucketCommit() {
				last, live = &rep.History.Lanes[lane][i], live || kept
			}
		}
		if last == nil {
			continue
		}
		l := *last
		if rep.ProveTime(ctx, &l) != nil {
			l.Time = releases.MadeAt(l)
		}
		if !newest.Entry.Defined() || l.Time.After(newest.Time) {
			newest = tablestore.Commit{Entry: l.CID, Lane: lane, Height: l.Entry.Height, Time: l.Time, Released: rep.Releases.IsForgotten(l.CID)}
		}
	}
	return newest, live, snapshots
}

// TakenFrom reports whether another device is the writer, and so makes the holds. A revoked one makes none. The State may be nil.
func (s *State) TakenFrom(device ident.PublicKey, h *history.History) bool {
	if s == nil || s.Commit.Lane == device {
		return false
	}
	_, enrolled, revoked := h.GrantOf(s.Commit.Lane)
	return enrolled && !revoked
}

// Alarm is why the buckets need a person.
type Alarm string

// The alarms, the worst first.
const (
	Unusable  Alarm = "unusable"  // the newest commit was deleted, or is damaged
	Unchecked Alarm = "unchecked" // it cannot be read now
	Thin      Alarm = "thin"      // uncommitted writes are on too few rows, or may be
	Old       Alarm = "old"       // they have waited for more than MostUncommitted
)

// Alarm returns the worst alarm, or "". The State may be nil.
func (s *State) Alarm() Alarm {
	switch {
	case s == nil || s.Blind || s.Deleted:
		return ""
	case errors.Is(s.Err, tablestore.ErrUnusable):
		return Unusable
	case s.Err != nil:
		return Unchecked
	case !s.Restartable || slices.ContainsFunc(s.Open, func(l journal.OpenLog) bool { return !l.Safe() }):
		return Thin
	// A log that keeps growing stays young, but its writer commits every day.
	case s.Uncommitted > 0 && (s.Asked.Sub(s.Since) > MostUncommitted || s.Asked.Sub(s.Commit.Time) > 2*MostUncommitted):
		return Old
	}
	return ""
}

// Why the newest writes to the buckets are not judged.
var (
	ErrUnchecked = errors.New("the newest writes to the buckets could not be checked")
	ErrBlind     = fmt.Errorf("%w, since this device may not read", ErrUnchecked)
	ErrLacksKey  = fmt.Errorf("%w them without the vault's new key", ErrBlind)
)

// Doubt says why there may be acknowledged writes that neither the commits nor Open have. It wraps ErrUnchecked, and
// is nil if there are none. The State may be nil.
func (s *State) Doubt() error {
	switch {
	case s == nil || s.Deleted:
		return nil
	case s.LacksKey:
		return ErrLacksKey
	case s.Blind:
		return ErrBlind
	case s.Err != nil || !s.Restartable:
		return ErrUnchecked
	}
	return nil
}

// Margin is what the seats and the members have of the open logs.
type Margin struct {
	Logs, Lost    int // Lost have fewer than k rows
	Rows, Missing int64
	Withstands    int // operators that may be lost besides, whichever they are; only if there are Logs
}

// Without weighs the open logs as if some nodes were gone. The State may be nil.
func (s *State) Without(gone map[ident.PublicKey]bool) (m Margin) {
	if s == nil {
		return m
	}
	for _, l := range s.Open {
		proved, whole := rowsOf(l, gone)
		m.Rows += int64(len(l.Seats))
		m.Missing += int64(len(l.Seats) - len(proved))
		may := max(holdings.Withstands(proved, l.K), whole-1)
		if may < 0 {
			m.Lost++
		}
		if m.Logs++; m.Logs == 1 || may < m.Withstands {
			m.Withstands = may
		}
	}
	return m
}

// rowsOf gives each row of a log that is left one holder: its seat, or else the keeper of a copy that has the fewest so
// far. It also counts the members that have k rows each, and so the whole log.
func rowsOf(l journal.OpenLog, gone map[ident.PublicKey]bool) (rows []holdings.Row, whole int) {
	given, copies := map[ident.PublicKey]int{}, map[ident.PublicKey]int{} // by operator
	give := func(to journal.Seat) {
		given[to.Operator]++
		rows = append(rows, holdings.Row{Node: to.Node, Operator: to.Operator})
	}
	var orphans [][]journal.Seat
	for row, seat := range l.Seats {
		keepers := slices.DeleteFunc(slices.Clone(l.CopiesOf(row)), func(m journal.Seat) bool { return gone[m.Node] })
		for _, m := range keepers {
			copies[m.Operator]++
			if copies[m.Operator] == l.K {
				whole++
			}
		}
		if l.Has[row] && !gone[seat.Node] {
			give(seat)
		} else if len(keepers) > 0 {
			orphans = append(orphans, keepers)
		}
	}
	for _, keepers := range orphans {
		give(slices.MinFunc(keepers, func(a, b journal.Seat) int { return given[a.Operator] - given[b.Operator] }))
	}
	return rows, whole
}
