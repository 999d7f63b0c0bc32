package backupwatch

import (
	"errors"
	"fmt"
	"iter"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// mostRead is how many backups are read of one vault. Its lanes share that number, but each gets enough for a median.
const mostRead = 1024

var errUndated = errors.New("the certificate of a backup cannot be read")

// Backup is a complete snapshot or a commit of buckets.
type Backup struct {
	Entry ident.CID `json:"entry"`
	Time  time.Time `json:"time"` // by the members' clocks
}

// History is the recent backups of one vault, or of several.
type History struct {
	Newest Backup      // zero if there is none
	Times  []time.Time // in any order
}

func (h *History) add(other History) {
	h.Times = append(h.Times, other.Times...)
	if other.Newest.Time.After(h.Newest.Time) {
		h.Newest = other.Newest
	}
}

// Ledgers are a member's ledgers.
type Ledgers interface {
	LaneHeads(vault ident.CID) ([]ledger.LaneHead, error)
	BackupsFrom(vault ident.CID, head ledger.LaneHead) iter.Seq2[member.Backup, error]
}

// ReadHistory reads as many backups of a vault as its habit needs. Deleted ones count, since they were made.
//
// SPEC: Checkpoints, tags, holds and changes of the vault are no backups.
func ReadHistory(l Ledgers, vault ident.CID) (*History, error) {
	heads, err := l.LaneHeads(vault)
	if err != nil {
		return nil, err
	}
	var all History
	for _, head := range heads {
		most := max(mostRead/len(heads), usualIntervals+1)
		lane, err := readLane(l.BackupsFrom(vault, head), most)
		if err != nil {
			return nil, fmt.Errorf("read backups: %w", err)
		}
		all.add(lane)
	}
	return &all, nil
}

func readLane(newestFirst iter.Seq2[member.Backup, error], most int) (h History, _ error) {
	var at time.Time
	for b, err := range newestFirst {
		if err != nil {
			return h, err
		}
		if b.Time.IsZero() {
			return h, errUndated
		}
		// No backup is later than the next one of its lane, even if the members' clocks were ahead then.
		if at.IsZero() || b.Time.Before(at) {
			at = b.Time
		}
		h.add(History{Newest: Backup{b.Entry, at}, Times: []time.Time{at}})
		showsHabit := len(h.Times) > usualIntervals && h.Newest.Time.Sub(at) > usualWeeks*week
		if showsHabit || len(h.Times) >= most {
			break
		}
	}
	return h, nil
}
