package news

import (
	"holdfast/internal/ident"
	"holdfast/vault/releases"
)

// tookFromSilent returns the requests that have taken snapshots of silent devices.
func (feed *Feed) tookFromSilent() map[ident.CID]bool {
	if len(feed.Releases.Forgotten) == 0 {
		return nil // a vault may have a million entries to go through
	}
	from, out := feed.Releases.SilentFrom(feed.CharterNamed, feed.Council().Now()), map[ident.CID]bool{}
	for _, lane := range feed.DeviceLanes() {
		head, _ := feed.History.Head(lane)
		feed.Releases.AddSilent(out, from, feed.History.Lanes[lane], releases.MadeAt(head))
	}
	return out
}
