package logstore

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/store"
	"holdfast/store/logs"
	"holdfast/store/probe"
)

// limits bound the memory and the files that others can cost.
type limits struct {
	entries    int  // logs, stubs and lanes of all vaults
	lanes      int  // of a vault
	unenrolled int  // lanes up to which one may be added whose device is not known here
	lane       Load // uncovered logs of one lane, without copies
	giver      Load // uncovered copies from one operator in one vault
}

func defaultLimits() limits {
	return limits{entries: 1 << 20, lanes: 4096, unenrolled: 256, lane: Load{4096, 4 << 30}, giver: Load{8192, 8 << 30}}
}

const (
	maxClosings = 4    // of one log that wait for their segments; the oldest makes room
	maxHeard    = 4096 // lanes of which the writer's last sign of life is remembered
)

// roomForEntry leaves an eighth to listed vaults, and gives another vault no more than remain of the rest.
// The caller holds the lock.
func (s *Store) roomForEntry(id ident.CID) error {
	own := 0
	if v := s.vaults[id]; v != nil {
		own = v.entries
	}
	if most := s.limits.entries; s.entries >= most || own >= most-most/8-s.entries && !s.config.Listed(id) {
		return fmt.Errorf("%w: this node keeps %d logs, %d of them for this vault", logs.ErrFull, s.entries, own)
	}
	return nil
}

// roomForLane keeps invented lanes from taking the place of the owner's next device. The caller holds the lock.
func (s *Store) roomForLane(id ident.CID, enrolled bool) error {
	if v := s.vaults[id]; v != nil && (len(v.lanes) >= s.limits.lanes || !enrolled && len(v.lanes) >= s.limits.unenrolled) {
		return fmt.Errorf("%w: the vault has %d lanes here", logs.ErrFull, len(v.lanes))
	}
	return s.roomForEntry(id)
}

// room judges more uncovered bytes: of the lane's own logs for the zero giver, else of copies.
func (l *lane) room(giver ident.PublicKey, more Load) error {
	s := l.store
	s.mu.Lock()
	defer s.mu.Unlock()
	have, most := l.own, s.limits.lane
	if !giver.IsZero() {
		have, most = l.vault.given[giver], s.limits.giver
	}
	if all := have.plus(more); all.Files > most.Files || all.Bytes > most.Bytes {
		return fmt.Errorf("%w: %d logs of %d bytes wait for a commit", logs.ErrFull, have.Files, have.Bytes)
	}
	if more.Files > 0 {
		return s.roomForEntry(l.id.vault)
	}
	return nil
}

// unwritable tells a full disk from one that takes no writes for another reason, as the shelf does.
func unwritable(err error) error {
	switch kind := probe.KindOf(err); {
	case kind == 0, errors.Is(err, logs.ErrFull):
		return err
	case kind == probe.Full:
		return fmt.Errorf("%w: %w", logs.ErrFull, err)
	}
	return fmt.Errorf("%w: %w", store.ErrUnwritable, err)
}
