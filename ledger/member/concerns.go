package member

import (
	"iter"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds what a member can tell guardians. It changes nothing, and no vote depends on it.

// Concern is a request that a guardian can still stop or undo. Automatic expiry is none.
type Concern struct {
	Case ledger.Case    // with its state
	Next ledger.Charter // the successor that it asks for, if any
	// Deadline is when it can be carried out here at the earliest, or when its trash time ends.
	// It is zero while approvals are missing.
	Deadline time.Time
	Wait     time.Duration // the cooling-off, or the trash period
}

const (
	// closedRun is after how many releases beyond their trash time the search for others ends.
	closedRun = 64
	// heightsAtOnce keeps the transactions of Backups short.
	heightsAtOnce = 1024
)

// Concerns returns the open requests of a vault, and those in the trash.
func (s *Store) Concerns(vault ident.CID) (all []Concern, err error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	now := s.cfg.Now()
	err = v.read(func(x index) error {
		pending, err := x.pending()
		if err != nil {
			return err
		}
		for _, id := range pending {
			c, err := x.gather(id)
			if err != nil || c.Asked().Kind == ledger.RequestExpiry {
				continue // an unreadable request cannot pass here, and must not hide the others
			}
			if c.State, _, err = v.shownState(x, c); err == nil && c.State.Open() {
				all = append(all, v.openConcern(x, c, now))
			}
		}
		all = append(all, v.trashedConcerns(x, now)...)
		return nil
	})
	return all, err
}

// openConcern errs towards an earlier deadline.
func (v *vault) openConcern(x index, c ledger.Case, now time.Time) Concern {
	r, ch := c.Asked(), v.inForce()
	terms, _ := v.terms(x, r) // judging has read them
	k := Concern{Case: c, Wait: terms.Cooling}
	if r.Kind == ledger.RequestCharter {
		k.Next, _ = ledger.VerifyNextCharter(c.Successor, ch)
	}
	switch {
	case c.Overridden(ledger.Facts{Charter: ch, Next: k.Next}):
		k.Wait = max(k.Wait, ledger.RequestLife)
	case r.Rescues():
		k.Wait = max(k.Wait, ch.RescueWait())
	case v.chain().Needs(k.Next, now) == ledger.NeedsApprovals:
		k.Wait = 0
	}
	if c.State == ledger.StateRequested {
		return k
	}
	k.Deadline = ledger.Time(v.coolingSince(c, now)).Add(k.Wait)
	targets, _ := v.targets(x, r, terms)
	for _, t := range targets {
		if due, _ := t.Due(r.Kind, terms); t.Certified && due.After(k.Deadline) {
			k.Deadline = due
		}
	}
	return k
}

// trashedConcerns returns each request with a release that can be undone here, with the earliest end of these.
func (v *vault) trashedConcerns(x index, now time.Time) (all []Concern) {
	trash, place := v.inForce().Terms().Trash, map[ident.CID]int{}
	cursor, closed := x.bucket(releasedBucket).Cursor(), 0
	for key, p := cursor.Last(); key != nil && closed < closedRun; key, p = cursor.Prev() {
		_, rec, err := x.filed(p)
		if err != nil {
			continue
		}
		if rec.Until <= ledger.Millis(now) {
			closed++
			continue
		}
		until := ledger.Time(rec.Until)
		if rec.Until == undated {
			until = now.Add(trash)
		}
		if rec.Closed || rec.Undone || rec.Refuted {
			continue
		}
		if i, ok := place[rec.Request]; ok {
			if until.Before(all[i].Deadline) {
				all[i].Deadline = until
			}
		} else if c, err := x.gather(rec.Request); err == nil && c.Asked().Kind != ledger.RequestExpiry {
			c.State, place[rec.Request] = ledger.StateCertified, len(all)
			all = append(all, Concern{Case: c, Deadline: until, Wait: trash})
		}
	}
	return all
}

// Backup is a certified snapshot that says that it is complete.
type Backup struct {
	Entry   ident.CID
	Lane    ident.PublicKey
	Source  [16]byte
	Time    time.Time // of its certificate; zero if that cannot be read
	Deleted bool
}

// Backups returns all of a vault's. It costs by the vault's age.
func (s *Store) Backups(vault ident.CID) (all []Backup, err error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	heads, err := s.LaneHeads(vault)
	for _, h := range heads {
		for from := int64(1); err == nil && from <= h.Height; from += heightsAtOnce {
			err = v.read(func(x index) error {
				some, err := x.backups(h.Lane, from, min(h.Height, from+heightsAtOnce-1))
				all = append(all, some...)
				return err
			})
		}
	}
	return all, err
}

// BackupsFrom goes through the backups of a lane, from its head back. It costs by the entries that it passes.
// An error ends the sequence.
func (s *Store) BackupsFrom(vault ident.CID, head ledger.LaneHead) iter.Seq2[Backup, error] {
	return func(yield func(Backup, error) bool) {
		v, err := s.vault(vault)
		for height := head.Height; err == nil && height > 0; height-- {
			var found []Backup
			err = v.read(func(x index) (err error) {
				found, err = x.backups(head.Lane, height, height)
				return err
			})
			if len(found) > 0 && !yield(found[0], nil) {
				return
			}
		}
		if err != nil {
			yield(Backup{}, err)
		}
	}
}

func (x index) backups(lane ident.PublicKey, from, to int64) (all []Backup, err error) {
	for height := from; height <= to; height++ {
		id, rec, err := x.atHeight(lane, height)
		if err != nil {
			return nil, err
		}
		source, complete := rec.complete()
		if !complete {
			continue
		}
		b := Backup{Entry: id, Lane: lane, Source: source, Deleted: x.released(id, undecided)}
		if l, err := rec.link(); err == nil {
			_, b.Time, _ = ledger.KnownCertificate(l.Cert)
		}
		all = append(all, b)
	}
	return all, nil
}
