package succession

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/p2p/driver"
	"holdfast/p2p/poll"
)

// storeLedger is the member's store as a driver sees it: up to the heads of the last sync. What cannot be read
// counts as missing, which fails the turn.
type storeLedger struct{ d *drive }

func (l storeLedger) Chain() ledger.Chain                { return l.d.chain }
func (l storeLedger) Charter() ledger.Charter            { return l.d.charter }
func (l storeLedger) Member(m ledger.Member) driver.Peer { return l.d.At(m.Node) }
func (l storeLedger) Now() time.Time                     { return l.d.Now() }
func (l storeLedger) Lanes() []ident.PublicKey           { return slices.Collect(maps.Keys(l.d.heads)) }
func (l storeLedger) Height(lane ident.PublicKey) int64  { return l.d.heads[lane].Height }

// HasBody is true, since the store takes no entry without its body.
func (l storeLedger) HasBody(ident.PublicKey, int64) bool { return true }

func (l storeLedger) NoteRefusal(e ledger.Entry, why error) {
	l.d.Log.Debug("an entry has found too few votes", "vault", e.Vault.String(), "height", e.Height, "reason", why)
}

func (l storeLedger) Patience(w poll.Wait) poll.Wait {
	w.Absent = l.d.isAbsent
	return w
}

func (l storeLedger) EntryAt(lane ident.PublicKey, height int64) ident.CID {
	switch head := l.d.heads[lane]; {
	case height < 1 || height > head.Height:
		return ident.CID{}
	case height == head.Height:
		return head.Entry
	}
	links, err := fromStore(context.Background(), l.d.Volume, func(s *member.Store) ([][]byte, error) { return s.Links(l.d.chain.ID(), lane, height, 1) })
	if err != nil || len(links) == 0 {
		return ident.CID{}
	}
	link, err := ledger.ParseLink(links[0])
	if err != nil {
		return ident.CID{}
	}
	return link.Entry.CID()
}

func (l storeLedger) HasCertificate(start ledger.LaneStart) bool {
	if l.EntryAt(start.Lane, start.Height) != start.Entry {
		return false
	}
	link, err := fromStore(context.Background(), l.d.Volume, func(s *member.Store) (ledger.Link, error) { return s.Entry(l.d.chain.ID(), start.Entry) })
	if err != nil {
		return false
	}
	c, err := ledger.ParseCertificate(link.Cert)
	return err == nil && c.Attempt >= start.Attempt
}

func (l storeLedger) Link(ctx context.Context, lane ident.PublicKey, height int64) (link, body []byte, err error) {
	entry := l.EntryAt(lane, height)
	if entry.IsZero() {
		return nil, nil, fmt.Errorf("read height %d of lane %s: %w", height, lane, member.ErrUnknownEntry)
	}
	whole, err := fromStore(ctx, l.d.Volume, func(s *member.Store) (ledger.Link, error) { return s.Link(l.d.chain.ID(), entry) })
	if err != nil {
		return nil, nil, err
	}
	return driver.Split(whole)
}

// BodyFirstOf asks only the member that has reported the entry. If it withholds the body, its report is replaced.
func (l storeLedger) BodyFirstOf(ctx context.Context, body ident.CID, m ledger.Member) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, poll.WriteLimit)
	defer cancel()
	return l.d.At(m.Node).Body(ctx, l.d.chain.ID(), body)
}
