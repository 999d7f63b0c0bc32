package mailer

import (
	"cmp"
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/store/logs"
)

// This file holds what a letter says of a deletion, by this member's ledger alone.

// eventsInLetter has room for all open requests of a vault, and as many in the trash.
const eventsInLetter = 2 * ledger.MaxOpen

// event is a request at a stage, with what it means.
type event struct {
	member.Concern
	stage     stage
	device    string // that has asked; empty for the owner
	newcomers []newcomer
	effect
}

// effect is what a deletion does to the complete backups. It never understates: a backup that any open
// request names does not remain.
type effect struct {
	known       bool
	going       int
	first, last time.Time // of those that go
	remaining   int
	newest      time.Time // of those that remain
	elsewhere   int       // named only by other requests
	emptied     int       // sources that lose some, and keep none

	commitsGoing, commitsLeft int // of the buckets; they are no backups
}

// leavesNone reports whether no backup would remain. Only in a request that takes no backup does a commit count as one.
func (e effect) leavesNone() bool {
	keepsBuckets := e.going == 0 && e.commitsLeft > 0
	return e.known && e.remaining == 0 && !keepsBuckets
}

func effectOf(r ledger.Request, backups []member.Backup, named map[ident.CID]bool) effect {
	type source struct {
		lane ident.PublicKey
		id   [16]byte
	}
	e, loses, keeps := effect{known: true}, map[source]bool{}, map[source]bool{}
	for _, b := range backups {
		_, goes := slices.BinarySearchFunc(r.Targets, b.Entry, ident.CID.Compare)
		isCommit := logs.IsCommitSource(b.Source)
		switch {
		case isCommit && goes:
			e.commitsGoing++
		case isCommit:
			if !b.Deleted && !named[b.Entry] {
				e.commitsLeft++
			}
		case goes:
			e.going, e.last, loses[source{b.Lane, b.Source}] = e.going+1, later(e.last, b.Time), true
			if e.first.IsZero() || b.Time.Before(e.first) {
				e.first = b.Time
			}
		case b.Deleted:
		case named[b.Entry]:
			e.elsewhere++
		default:
			e.remaining, e.newest, keeps[source{b.Lane, b.Source}] = e.remaining+1, later(e.newest, b.Time), true
		}
	}
	for s := range loses {
		if !keeps[s] {
			e.emptied++
		}
	}
	return e
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// events returns a notice's news, the gravest first. If the ledger cannot be read, their effects are unknown.
func (m *Mailer) events(ctx context.Context, n notice) (all []event) {
	var backups []member.Backup
	devices, named := map[ident.PublicKey]string{}, map[ident.CID]bool{}
	unread := m.Ledgers(ctx, func(s *member.Store) (err error) {
		for _, k := range n.news {
			grant, _ := s.Grant(n.vault, k.Case.Asked().By)
			devices[k.Case.Asked().By] = grant.Name
		}
		backups, err = s.Backups(n.vault)
		return err
	})
	for _, k := range n.concerns {
		for _, t := range k.Case.Asked().Targets {
			named[t] = true
		}
	}
	for _, k := range n.news {
		r, e := k.Case.Asked(), event{Concern: k, stage: stageOf(k, n.now)}
		if r.By != n.charter.Owner {
			e.device = cmp.Or(devices[r.By], r.By.Short())
		}
		if unread == nil && len(r.Targets) > 0 {
			e.effect = effectOf(r, backups, named)
		}
		e.newcomers = m.newcomers(n.charter, k.Next)
		all = append(all, e)
	}
	slices.SortStableFunc(all, func(a, b event) int {
		return cmp.Or(a.remaining-b.remaining, int(b.stage-a.stage), b.going-a.going)
	})
	return all
}
