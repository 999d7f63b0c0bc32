package backuprun

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica"
)

// ErrReleased says that a backup counted on data that is being released, and that
// what it read is not there any more to be sent again.
var ErrReleased = errors.New("data that this backup reuses is being deleted")

// maxAgain bounds how often one backup begins again.
const maxAgain = 4

// again reports whether a backup that has failed with err is to begin again: members
// told it which segments are closing, and from now on nothing is built on these. Began is
// the charter under which it started.
//
// SPEC: A writer MUST NOT rely on a released segment or one refused with 26; it sends those chunks again.
func (s session) again(ctx context.Context, b Backup, began ident.CID, err error) (bool, error) {
	if revoked := s.confirmRevocation(ctx, err); revoked != nil {
		return false, revoked
	}
	if b.Stream == nil && s.isOutrun(ctx, began, err) {
		s.Warn("the vault's rules have changed; the backup begins again under the new ones")
		return true, nil
	}
	if lost, ok := errors.AsType[lostTreesError](err); ok && ctx.Err() == nil {
		s.Warn("%v; they are sent again", lost)
		s.AvoidFromNow(lost.segments)
		return true, nil
	}
	if !errors.Is(err, ledger.ErrClosing) || ctx.Err() != nil {
		return false, err
	}
	s.Warn("some data that this backup reuses is being deleted; it is sent again")
	if _, failed := s.Replica.Sync(ctx); failed != nil {
		return false, errors.Join(err, failed)
	}
	if !errors.Is(err, replica.ErrGivenUp) { // else the lane is free for another entry already
		if failed := s.Replica.Resume(ctx); failed != nil {
			return false, failed
		}
	}
	if b.Stream != nil {
		return false, fmt.Errorf("%w: %w", ErrReleased, err)
	}
	s.leavePassed(ctx) // a refusal names only some segments
	return true, nil
}

// confirmRevocation returns the members' word that this device is revoked, if a node has refused a run for that reason.
// That node's word alone could be a lie.
func (s session) confirmRevocation(ctx context.Context, err error) error {
	if !errors.Is(err, shardrpc.ErrRevoked) && !errors.Is(err, ledger.ErrRevoked) {
		return nil
	}
	if _, refused := s.Replica.Sync(ctx); errors.Is(refused, ledger.ErrRevoked) {
		return refused
	}
	return nil
}

// isOutrun reports whether a run has failed for a change of the charter that it could not follow on its way. The
// session is then ready to begin again under the new one.
func (s session) isOutrun(ctx context.Context, began ident.CID, err error) bool {
	lostHolders := errors.Is(err, object.ErrTooFewHolders) && errors.Is(err, shardrpc.ErrForbidden)
	if !lostHolders && !errors.Is(err, replica.ErrOutrun) {
		return false
	}
	if _, err := s.Begin(ctx); err != nil {
		s.Replica.Options.Log.Debug("cannot begin again under new rules", "error", err)
		return false
	}
	return s.Charter().CID() != began
}

// closingName is the file in the cache with what members have called closing. A release may
// stand half consented for ever, when its request has come to nothing: the next run must not
// begin where this one did. What is in the file costs that its chunks are sent once more.
const (
	closingName = "closing"
	mostClosing = 1 << 16 // segments in the file; the newest stay
)

// noteClosing takes in which segments an error calls closing, for later runs too. A refusal names
// only some of them.
func (s session) noteClosing(ctx context.Context, err error) {
	named := poll.NamedBy(err, ledger.ErrClosing)
	if len(named) == 0 {
		return
	}
	cases, failed := s.Requests.Cases(ctx)
	if failed != nil {
		s.Replica.Options.Log.Debug("cannot list other segments that are being released", "error", failed)
	}
	s.AvoidFromNow(requests.ClosedWith(ctx, s.Replica.Council(), cases, named))
}

// AvoidFromNow has nothing built on some segments, by this run or a later one.
func (s session) AvoidFromNow(segments []ident.CID) {
	s.Avoid(segments)
	known := s.knownClosing()
	for _, id := range segments {
		known = append(known, id.Bytes()...)
	}
	local.WriteCache(s.closingPath(), known[max(0, len(known)-mostClosing*ident.CIDSize):])
}

// knownClosing returns the names in the file, one after another.
func (s session) knownClosing() []byte {
	p, err := local.ReadLimited(s.closingPath(), mostClosing*ident.CIDSize)
	if err != nil {
		return nil
	}
	return p[:len(p)-len(p)%ident.CIDSize]
}

func (s session) closingPath() string { return filepath.Join(s.Replica.History.Dir, closingName) }

// recallClosing builds nothing on what earlier runs were told.
func (s session) recallClosing() {
	var all []ident.CID
	for name := range slices.Chunk(s.knownClosing(), ident.CIDSize) {
		if id, err := ident.CIDFromBytes(name); err == nil {
			all = append(all, id)
		}
	}
	if len(all) > 0 {
		s.Avoid(all)
	}
}

// leavePassed has nothing built on what a request that has passed may take at any time.
// Streams begin with it, because they cannot be read again; other backups are told by the
// members if it comes to that. Members that do not answer are no reason to make no backup.
//
// Some members may have consented to a release that never comes to its end, because others have
// voted for an entry that needs what it takes: these do not call that free. So f+1 are enough.
func (s session) leavePassed(ctx context.Context) {
	open, err := s.Requests.OpenCases(ctx)
	for _, k := range open {
		if k.State != ledger.StatePassed || err != nil {
			continue
		}
		var segments []ident.CID
		if segments, err = requests.FreeBy(ctx, s.Replica.Council(), s.Charter().Faults()+1, k.Request.CID(), nil); err == nil {
			s.Avoid(segments)
		}
	}
	if err != nil {
		s.Replica.Options.Log.Debug("cannot determine which segments may be released", "error", err)
	}
}
