package replica

import (
	"context"
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/driver"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// What can become of an entry that is offered, besides that it is final or that too few members answer.
var (
	ErrOvertaken = driver.ErrOvertaken
	ErrGivenUp   = driver.ErrGivenUp
)

// Driver returns what takes this device's entries and the owner's through the members' votes.
func (rep *Replica) Driver() driver.Driver {
	return driver.Driver{Ledger: driven{rep}, Memory: &rep.offers, Log: rep.Options.Log}
}

// driven is the replica as a driver sees it.
type driven struct{ rep *Replica }

func (d driven) Chain() ledger.Chain                    { return d.rep.chain }
func (d driven) Charter() ledger.Charter                { return d.rep.charter }
func (d driven) Member(m ledger.Member) driver.Peer     { return d.rep.Member(m) }
func (d driven) Now() time.Time                         { return d.rep.reachedNow() }
func (d driven) Lanes() []ident.PublicKey               { return slices.Collect(maps.Keys(d.rep.History.Lanes)) }
func (d driven) Height(lane ident.PublicKey) int64      { return d.rep.History.Height(lane) }
func (d driven) HasCertificate(l ledger.LaneStart) bool { return d.rep.HasCertificate(l) }
func (d driven) NoteRefusal(e ledger.Entry, why error)  { d.rep.noteLimited(e, why) }

func (d driven) EntryAt(lane ident.PublicKey, height int64) ident.CID {
	if height < 1 || height > d.Height(lane) {
		return ident.CID{}
	}
	return d.rep.History.Lanes[lane][height-1].CID
}

func (d driven) HasBody(lane ident.PublicKey, height int64) bool {
	_, cached := d.rep.History.CachedBody(d.rep.History.Lanes[lane][height-1])
	return cached
}

func (d driven) Link(ctx context.Context, lane ident.PublicKey, height int64) (link, body []byte, err error) {
	l := d.rep.History.Lanes[lane][height-1]
	if final, ok := d.rep.succession(l.CID); ok {
		return driver.Split(final)
	}
	if body, err = d.rep.Body(ctx, l); err != nil {
		return nil, nil, err
	}
	link, err = d.rep.encodedLink(ctx, l)
	return link, body, err
}

func (d driven) BodyFirstOf(ctx context.Context, body ident.CID, m ledger.Member) ([]byte, error) {
	return d.rep.bodyFirstOf(ctx, body, m)
}

func (d driven) Patience(w poll.Wait) poll.Wait {
	w.Absent = d.rep.absent
	return d.rep.Council().Promptly(w)
}

// absent reports whether a member did not answer the last Sync and is still not connected.
func (rep *Replica) absent(m ledger.Member) bool {
	silent := slices.ContainsFunc(rep.heard, func(a poll.Answer[ledger.Heads]) bool { return a.Member.Node == m.Node && a.Err != nil })
	return silent && rep.Host.At(m.Node) == ""
}

// CheckFinal returns nil if a certified entry can never be replaced: a later charter goes on from it,
// or a quorum acknowledges its certificate now. That members hold it is not enough, since they also
// adopt one that a later attempt has overtaken.
func (rep *Replica) CheckFinal(ctx context.Context, l history.Link) error {
	if l.Entry.Charter != rep.charter.CID() {
		return nil
	}
	link, err := rep.WholeLink(ctx, l)
	if err != nil {
		return err
	}
	return rep.Driver().CheckFinal(ctx, l.Entry, link)
}

// WholeLink returns an entry of the history with its certificate and its body.
func (rep *Replica) WholeLink(ctx context.Context, l history.Link) (ledger.Link, error) {
	p, err := rep.encodedLink(ctx, l)
	if err != nil {
		return ledger.Link{}, err
	}
	link, err := ledger.ParseLink(p)
	if err != nil {
		return link, err
	}
	link.Body, err = rep.Body(ctx, l)
	return link, err
}
