package releases

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
)

// This file holds the rule of when automatic expiry is news: if it has taken snapshots of a device that
// had made none for longer than automatic expiry waits. A policy finds nothing more there to let go of:
// who does takes what may be the last of that machine.
//
// The owner's key can bring in members who, with f liars, choose the median time of a certificate. So a
// release counts as late, and a device's last entry as early, as there is any evidence for.

// SilentFrom returns, by request, from when on a device has made nothing that was silent for too long.
func (r *Set) SilentFrom(charters CharterBy, now time.Time) map[ident.CID]time.Time {
	from := map[ident.CID]time.Time{}
	for _, c := range r.Certs {
		ch, ok := charters(c.Content.Charter)
		if !ok {
			continue
		}
		at := c.latest
		if at.After(now) {
			at = now
		}
		if at.Before(c.Certified) {
			at = c.Certified
		}
		if at = at.Add(-time.Duration(ch.Expiry.After) * time.Second); at.After(from[c.Content.Request]) {
			from[c.Content.Request] = at
		}
	}
	return from
}

// MadeAt returns when a device made an entry: by its own clock, or the members' if that is earlier.
func MadeAt(l history.Link) time.Time {
	if own := ledger.Time(l.Entry.Clock); l.Time.IsZero() || own.Before(l.Time) {
		return own
	}
	return l.Time
}

// AddSilent adds the requests that have taken snapshots of a lane whose last entry was too old. Bucket commits do
// not count: a quiet gateway lets its earlier states expire.
func (r *Set) AddSilent(out map[ident.CID]bool, from map[ident.CID]time.Time, lane []history.Link, last time.Time) {
	for _, l := range lane {
		for _, request := range r.Forgotten[l.CID] {
			if last.Before(from[request]) && !l.IsBucketCommit() {
				out[request] = true
			}
		}
	}
}
