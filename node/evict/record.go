package evict

import (
	"errors"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/notice/eviction"
)

// This file holds the rule of when an eviction may go on. It reads no clock and no disk.
//
// SPEC: The notice and the trash time count only the time in which the node runs with a trusted clock.

// LeastTrash is how long evicted shards stay in the trash, unless the vault's own trash time is longer.
const LeastTrash = 7 * 24 * time.Hour

// Refusals of the operator's commands.
var (
	ErrNoNotice = errors.New("no notice stands for this vault")
	ErrEarly    = errors.New("the notice has not ended")
	ErrNoData   = errors.New("this node stores nothing of that vault")
	ErrOwnStore = errors.New("a seat of a store cannot evict its owner's vault")
)

// Stage is how far an eviction has come.
type Stage string

// The stages. Only the operator's commands lead to StageNotice and StageTrash.
const (
	StageNotice    Stage = "notice"    // the node still serves the vault
	StageTrash     Stage = "trash"     // confirmed; the shards can still be restored
	StageErased    Stage = "erased"    // the space has come back
	StageCancelled Stage = "cancelled" // the vault was written to
	StageWithdrawn Stage = "withdrawn" // by the operator
)

// Record is one vault's eviction. The zero value is none.
type Record struct {
	Vault ident.CID `json:"vault"`
	Stage Stage     `json:"stage"`
	Since time.Time `json:"since"` // when the operator gave notice or confirmed, or when it was taken back
	Ends  time.Time `json:"ends"`  // of the notice or the trash time, if the node runs on

	Wait   time.Duration `json:"wait"`   // the length of the notice or the trash time
	Waited time.Duration `json:"waited"` // how much of that has been counted
	Mark   mark          `json:"mark"`
}

// Evicted reports whether the operator has confirmed.
func (r Record) Evicted() bool { return r.Stage == StageTrash || r.Stage == StageErased }

// Stands reports whether the eviction has begun and was not taken back.
func (r Record) Stands() bool { return r.Stage == StageNotice || r.Evicted() }

// Due reports whether the notice or the trash time is over. The date must agree, so that a damaged count
// shortens nothing.
func (r Record) Due(now time.Time) bool {
	least := LeastTrash
	if r.Stage == StageNotice {
		least = ledger.Notice
	}
	return r.Waited >= max(r.Wait, least) && !now.Before(r.Since.Add(max(r.Wait, least)))
}

// Notice is what other nodes, devices and guardians are told.
func (r Record) Notice() eviction.Notice {
	switch {
	case r.Evicted():
		return eviction.Notice{Ends: ledger.Millis(r.Since), Evicted: true}
	case r.Stage == StageNotice:
		return eviction.Notice{Ends: ledger.Millis(r.Ends)}
	}
	return eviction.Notice{}
}

// begin starts a stage that lasts for wait.
func (r Record) begin(stage Stage, wait time.Duration, now time.Time) Record {
	r.Stage, r.Since, r.Ends, r.Wait, r.Waited = stage, now, now.Add(wait), wait, 0
	return r
}

// counted adds time in which the node has run. A wait that is over keeps its date.
func (r Record) counted(ran time.Duration, now time.Time) Record {
	if !r.Stands() || r.Waited >= r.Wait {
		return r
	}
	r.Waited = min(r.Waited+ran, r.Wait)
	r.Ends = r.Since.Add(r.Wait)
	if later := now.Add(r.Wait - r.Waited); later.After(r.Ends) {
		r.Ends = later
	}
	return r
}

// confirmed starts the trash time.
//
// SPEC: Only the operator's second command, after the notice, takes a shard off the shelf.
func (r Record) confirmed(trash time.Duration, now time.Time) (Record, error) {
	switch {
	case r.Evicted():
		return r, nil
	case r.Stage != StageNotice:
		return r, ErrNoNotice
	case !r.Due(now):
		return r, fmt.Errorf("%w: it ends on %s, if the node runs until then", ErrEarly, r.Ends.UTC().Format(time.DateOnly))
	}
	return r.begin(StageTrash, max(trash, LeastTrash), now), nil
}

// afterWrite takes into account that the vault was written to at a time after the mark was made. The zero time
// stands for a write of unknown date. A write that silence has hidden from the confirmation counts too.
//
// SPEC: A new entry or log write cancels the notice, and so does an entry from before the confirmation that the
// node learns of while the shards are in the trash.
func (r Record) afterWrite(written, now time.Time) Record {
	wasHidden := r.Stage == StageTrash && !written.IsZero() && !written.After(r.Since)
	if r.Stage == StageNotice || wasHidden {
		return Record{Vault: r.Vault, Stage: StageCancelled, Since: now}
	}
	return r
}
