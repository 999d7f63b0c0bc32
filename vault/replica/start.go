package replica

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// HasCertificate reports whether an entry is in the history, with a certificate of at least that attempt.
func (rep *Replica) HasCertificate(l ledger.LaneStart) bool {
	links := rep.History.Lanes[l.Lane]
	if l.Height > int64(len(links)) || links[l.Height-1].CID != l.Entry {
		return false
	}
	if l.Attempt == 0 {
		return true
	}
	p := rep.History.CachedLink(l.Lane, l.Height)
	got, err := rep.verifyLink(p)
	return err == nil && got.CID == l.Entry && attemptOf(p) >= l.Attempt
}

// DeviceHeads returns the history's head of each device's lane, with the attempt of its cached certificate.
func (rep *Replica) DeviceHeads() map[ident.PublicKey]ledger.LaneStart {
	heads := map[ident.PublicKey]ledger.LaneStart{}
	for lane := range rep.History.Lanes {
		if head, ok := rep.History.Head(lane); ok && lane != rep.charter.Owner {
			height := head.Entry.Height
			heads[lane] = ledger.LaneStart{Lane: lane, Height: height, Entry: head.CID, Attempt: attemptOf(rep.History.CachedLink(lane, height))}
		}
	}
	return heads
}
