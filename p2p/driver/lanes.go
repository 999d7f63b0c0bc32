package driver

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// This file holds how entries travel between the driver's ledger and one member.

// entryLimit is how long a member may take to send one entry without its body.
const entryLimit = 2 * poll.WriteLimit

// HeadsOf asks a member for its heads under the charter in force.
func (drv Driver) HeadsOf(ctx context.Context, m ledger.Member, nonce [16]byte) (ledger.Heads, error) {
	signed, err := drv.Member(m).Heads(ctx, drv.vault(), nonce)
	if err != nil {
		return ledger.Heads{}, err
	}
	return ledger.VerifyHeads(signed, drv.Charter(), m, nonce)
}

// Agrees reports whether a member's head is not known to differ from the driver's entry at that height.
func (drv Driver) Agrees(l ledger.LaneHead) bool {
	return l.Height < 1 || l.Height > drv.Height(l.Lane) || drv.EntryAt(l.Lane, l.Height) == l.Entry
}

// Below returns the height above which a member with a head lacks the driver's entries.
func (drv Driver) Below(l ledger.LaneHead) int64 {
	if drv.Agrees(l) {
		return l.Height
	}
	return l.Height - 1
}

// BringUp hands a member what it lacks of the owner's lane and of a lane; of all lanes
// for an entry of the owner's.
func (drv Driver) BringUp(ctx context.Context, m ledger.Member, lane ident.PublicKey) error {
	h, err := drv.HeadsOf(ctx, m, [16]byte{})
	if err != nil {
		return err
	}
	lanes := []ident.PublicKey{drv.Charter().Owner, lane}
	if lane == drv.Charter().Owner { // a charter takes every lane for granted
		lanes = drv.Lanes()
	}
	for _, l := range lanes {
		if err := drv.CatchUp(ctx, m, l, drv.Below(h.Lane(l))); err != nil {
			return err
		}
	}
	return nil
}

// HandLane hands a member what it lacks of a lane: it is asked where it stands by being
// given the newest entry.
func (drv Driver) HandLane(ctx context.Context, m ledger.Member, lane ident.PublicKey) error {
	head := drv.Height(lane)
	if head == 0 {
		return nil
	}
	err := drv.handOver(ctx, m, lane, head)
	if errors.Is(err, ledger.ErrBehind) || errors.Is(err, ledger.ErrCharter) {
		err = drv.CatchUp(ctx, m, lane, poll.HeadOf(err))
	}
	if height := poll.HeadOf(err); errors.Is(err, ledger.ErrFork) && height > 0 { // its head is void
		err = drv.CatchUp(ctx, m, lane, height-1)
	}
	return err
}

// CatchUp hands a member the entries of a lane above a height.
func (drv Driver) CatchUp(ctx context.Context, m ledger.Member, lane ident.PublicKey, above int64) error {
	return drv.handRange(ctx, m, lane, above, drv.Height(lane))
}

// handRange hands a member the entries above one height, up to another. The first is a member's word.
func (drv Driver) handRange(ctx context.Context, m ledger.Member, lane ident.PublicKey, above, upTo int64) error {
	for below := max(above, 0); below < upTo; below++ {
		if err := drv.handOver(ctx, m, lane, below+1); err != nil {
			return err
		}
	}
	return nil
}

func (drv Driver) handOver(ctx context.Context, m ledger.Member, lane ident.PublicKey, height int64) error {
	link, body, err := drv.Link(ctx, lane, height)
	if err != nil {
		return err
	}
	return drv.Member(m).Adopt(ctx, drv.vault(), link, body)
}

// Adopt hands a member a certified link with its body.
func (drv Driver) Adopt(ctx context.Context, m ledger.Member, link ledger.Link) error {
	short, body, err := Split(link)
	if err != nil {
		return err
	}
	return drv.Member(m).Adopt(ctx, drv.vault(), short, body)
}

// WholeLink returns an entry of the driver's ledger, and its link with certificate and body.
func (drv Driver) WholeLink(ctx context.Context, lane ident.PublicKey, height int64) (ledger.Entry, ledger.Link, error) {
	encoded, body, err := drv.Link(ctx, lane, height)
	if err != nil {
		return ledger.Entry{}, ledger.Link{}, err
	}
	link, err := ledger.ParseLink(encoded)
	if err != nil {
		return ledger.Entry{}, ledger.Link{}, err
	}
	link.Body = body
	e, err := ledger.VerifyEntry(link.Entry)
	return e, link, err
}

// lockedEntry fetches an entry with its body from one member. The caller limits the time.
func (drv Driver) lockedEntry(ctx context.Context, m ledger.Member, entry ident.CID) (ledger.Link, error) {
	link, e, err := drv.EntryFrom(ctx, m, entry)
	if err == nil {
		link.Body, err = drv.Member(m).Body(ctx, drv.vault(), e.Body)
	}
	return link, err
}

// EntryFrom fetches an entry that a member has locked, without its body.
func (drv Driver) EntryFrom(ctx context.Context, m ledger.Member, entry ident.CID) (ledger.Link, ledger.Entry, error) {
	ctx, cancel := context.WithTimeout(ctx, entryLimit)
	defer cancel()
	p, err := drv.Member(m).Entry(ctx, drv.vault(), entry)
	if err != nil {
		return ledger.Link{}, ledger.Entry{}, err
	}
	link, err := ledger.ParseLink(p)
	if err != nil {
		return link, ledger.Entry{}, err
	}
	e, err := ledger.VerifyEntry(link.Entry)
	if err != nil {
		return link, e, err
	}
	if e.CID() != entry || e.Vault != drv.vault() {
		return link, e, fmt.Errorf("locked entry: %w", poll.ErrFork)
	}
	return link, e, nil
}

// Split returns a link encoded without its body, and the body.
func Split(link ledger.Link) (short, body []byte, err error) {
	body = link.Body
	link.Body = nil
	short, err = link.Encode()
	return short, body, err
}
