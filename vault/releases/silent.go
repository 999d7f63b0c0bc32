package releases

import (
	"time"

	"holdfast/internal/ident"
	"holdfast/vault/history"
)

// This file holds the rule of when routine expiry is news: if it has taken snapshots of a device that
// had made none for longer than routine expiry waits. A policy finds nothing more there to let go of:
// who does takes what may be the last of that machine.

// SilentFrom returns, by request, from when on a device has made nothing that was silent for too long.
func (r *Set) SilentFrom(charters CharterBy) map[ident.CID]time.Time {
	from := map[ident.CID]time.Time{}
	for _, c := range r.Certs {
		if ch, ok := charters(c.Content.Charter); ok {
			from[c.Content.Request] = c.Certified.Add(-time.Duration(ch.Expiry.After) * time.Second)
		}
	}
	return from
}

// AddSilent adds the requests that have taken snapshots of a lane whose last entry was too old.
func (r *Set) AddSilent(out map[ident.CID]bool, from map[ident.CID]time.Time, lane []history.Link, last time.Time) {
	for _, l := range lane {
		if request, gone := r.Forgotten[l.CID]; gone && last.Before(from[request]) {
			out[request] = true
		}
	}
}
