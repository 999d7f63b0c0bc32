package evict

import (
	"context"
	"errors"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
)

// readLimit is the time for reading a vault's whole history.
const readLimit = 10 * time.Second

// Facts are what an operator should know before giving notice, and before confirming.
type Facts struct {
	Stored     int64     `json:"stored"`               // bytes on this node
	LastBackup time.Time `json:"last_backup,omitzero"` // or commit of the buckets
	Held       int       `json:"held"`                 // snapshots with an unexpired hold
	Strict     int       `json:"strict"`               // of these, with a strict one
	HeldUntil  time.Time `json:"held_until,omitzero"`  // the end of the longest hold
	Unread     bool      `json:"unread"`               // a part of the history could not be read
	Silent     []string  `json:"silent,omitempty"`     // members that have not answered, and may know a newer backup

	SilentNodes []ident.PublicKey `json:"-"` // of those members
}

// Facts also cancels the vault's notice if it was written to.
func (e *Evictor) Facts(ctx context.Context, vault ident.CID) (Facts, error) {
	s, err := e.review(ctx, vault)
	switch {
	case err != nil:
		return Facts{}, err
	case s.stored == 0 && e.Of(vault).Stage == "":
		return Facts{}, ErrNoData
	}
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	h := history{now: e.now(), kept: map[ident.CID]ledger.Kept{}}
	f := Facts{Stored: s.stored, Unread: len(s.lanes) == 0 && s.answered == 0}
	for _, m := range s.silent {
		f.Silent, f.SilentNodes = append(f.Silent, m.Name), append(f.SilentNodes, m.Node)
	}
	for _, l := range s.lanes {
		f.Unread = h.read(ctx, s.chain, l) != nil || f.Unread
	}
	f.LastBackup, f.Held = h.last, len(h.kept)
	for _, k := range h.kept {
		f.HeldUntil = later(f.HeldUntil, ledger.Time(k.Until))
		if k.StrictUntil > 0 {
			f.Strict++
		}
	}
	return f, nil
}

// history sums up lanes.
type history struct {
	now  time.Time
	last time.Time
	kept map[ident.CID]ledger.Kept // by snapshot; only unexpired holds count
}

// read adds a lane. Its entries are proved by their hashes, which must lead to the proved head.
func (h *history) read(ctx context.Context, chain ledger.Chain, l lane) error {
	var prev ident.CID
	var height, lastBackup int64
	for height < l.height {
		page, err := l.links(ctx, height+1, int(min(l.height-height, ledgerrpc.MaxLinks)))
		if err != nil || len(page) == 0 {
			return errors.Join(errUnproved, err)
		}
		for _, encoded := range page {
			entry, err := entryOf(encoded)
			if err != nil || entry.Prev != prev {
				return errors.Join(errUnproved, err)
			}
			prev, height = entry.CID(), height+1
			h.addHold(entry.Hold)
			if entry.Kind == ledger.KindSnapshot {
				lastBackup = height
			}
		}
	}
	switch {
	case prev != l.head:
		return errUnproved
	case lastBackup == 0:
		return nil
	}
	_, at, err := l.proved(ctx, chain, lastBackup)
	h.last = later(h.last, at)
	return err
}

func (h *history) addHold(hold ledger.Hold) {
	if !ledger.Time(hold.Until).After(h.now) {
		return
	}
	for _, target := range hold.Targets {
		h.kept[target] = h.kept[target].With(hold)
	}
}

func entryOf(encoded []byte) (ledger.Entry, error) {
	link, err := ledger.ParseLink(encoded)
	if err != nil {
		return ledger.Entry{}, err
	}
	return ledger.ParseEntry(link.Entry)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
