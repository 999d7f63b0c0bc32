package replica

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/driver"
	"holdfast/vault/replica/history"
)

// Final is an entry that a quorum has on disk.
type Final struct {
	Link    history.Link
	Acks    int // members that have the certificate
	Members int
}

// OnAll reports whether every member has it.
func (f Final) OnAll() bool { return f.Acks == f.Members }

// Append adds an entry to a lane: it is signed, kept as a draft, voted for by a
// quorum, certified, and stored by a quorum. The lane's head is the one of the last
// Sync. Only an entry that comes back from here has been acknowledged. What stands in
// the body of a snapshot or a charter counts from the head: only another entry is made
// again when one of an interrupted run comes first.
func (rep *Replica) Append(ctx context.Context, key ident.PrivateKey, e ledger.Entry, body []byte) (Final, error) {
	return rep.AppendMade(ctx, key, e, func() ([]byte, error) { return body, nil })
}

// AppendMade is Append for a body that depends on the charter: it is made each time the entry is.
func (rep *Replica) AppendMade(ctx context.Context, key ident.PrivateKey, e ledger.Entry, makeBody func() ([]byte, error)) (Final, error) {
	for {
		body, err := makeBody()
		if err != nil {
			return Final{}, err
		}
		signed, err := rep.Sign(key, e, body)
		if err != nil {
			return Final{}, fmt.Errorf("append entry: %w", err)
		}
		if err := rep.KeepDraft(Draft{V: 1, Entry: signed, Body: body}); err != nil {
			return Final{}, fmt.Errorf("append entry: %w", err)
		}
		final, err := rep.Offer(ctx, key, signed, body)
		switch {
		case errors.Is(err, ErrGivenUp):
			return Final{}, errors.Join(err, rep.DropDraft(key.Public()))
		case errors.Is(err, ErrOvertaken) && e.Kind != ledger.KindSnapshot && !e.Kind.Succeeds():
			continue
		}
		return final, err
	}
}

// Sign puts an entry on top of its lane.
func (rep *Replica) Sign(key ident.PrivateKey, e ledger.Entry, body []byte) (ident.Signed, error) {
	// A successor is exempt: a liar that shows the proof of one and withholds the rest must block no rescue.
	if err := rep.CheckCharter(); err != nil && !e.Kind.Succeeds() {
		return ident.Signed{}, err
	}
	head, _ := rep.History.Head(key.Public())
	e.Vault, e.Charter = rep.vault, rep.charter.CID()
	e.Height, e.Prev = head.Entry.Height+1, head.CID
	e.Body, e.Clock = ident.SumDagCBOR(body), rep.Options.Now().UnixMilli()
	if !rep.charter.NamesServers() {
		e.Reads = ledger.NewestCharter
	}
	return ledger.SignEntry(key, e)
}

// Offer makes an entry final, and removes its draft then. If another entry of the lane
// has to come first, it makes that one final, and the error is ErrOvertaken.
func (rep *Replica) Offer(ctx context.Context, key ident.PrivateKey, signed ident.Signed, body []byte) (Final, error) {
	return rep.offer(ctx, key, signed, body, false)
}

// offer is Offer. Resumed says that the entry is of an interrupted run.
func (rep *Replica) offer(ctx context.Context, key ident.PrivateKey, signed ident.Signed, body []byte, resumed bool) (Final, error) {
	e, err := ledger.VerifyEntry(signed)
	if err != nil {
		return Final{}, fmt.Errorf("offer entry: %w", err)
	}
	o := rep.Driver().Offer(ledger.LaneWriter(key), e, ledger.Link{V: 1, Entry: signed, Body: body})
	// What keeps members from an old entry of the owner, like a freeze or a limit, may end only with his next one.
	o.Optional = resumed && e.Lane == rep.charter.Owner
	if resumed && e.Kind == ledger.KindSnapshot && !rep.held(ctx, e, body) {
		if err := o.Abandon(ctx, rep.freeFloor(e.Lane), errUnheld); err != nil {
			return Final{}, fmt.Errorf("append entry %d: %w", e.Height, err)
		}
	}
	d, err := o.Run(ctx)
	if err != nil {
		return Final{}, fmt.Errorf("append entry %d: %w", e.Height, err)
	}
	if resumed || d.Entry().CID() != e.CID() {
		rep.warnOfEnrolment(d.Entry(), d.Body())
	}
	f, err := rep.made(d)
	if err == nil && d.Entry().Kind.Succeeds() {
		err = rep.succeed(ctx, d.Final())
	}
	if err == nil && d.Entry().CID() != e.CID() {
		rep.Flush()
		return Final{}, fmt.Errorf("append entry %d: %w: %.8s", e.Height, ErrOvertaken, d.Entry().CID().Hex())
	}
	return f, err
}

// warnOfEnrolment names a device whose rights change by an entry that this run has only finished. The
// owner saw its command fail, and may not want it any more.
func (rep *Replica) warnOfEnrolment(e ledger.Entry, body []byte) {
	if e.Kind != ledger.KindEnrol {
		return
	}
	b, err := ledger.ParseEnrolBody(body)
	if err != nil {
		return
	}
	if g, err := ledger.ReadGrant(b.Grant); err == nil && g.Rights != rep.History.Grants[g.Device].Rights {
		rep.Warn("an interrupted enrolment is now complete: device %s has %s rights. If you no longer want that: %v",
			g.Name, g.Rights, remedy.Command{"vault", "device", "revoke", g.Device.String(), "--phrase-file", "FILE"})
	}
}

// made takes a final entry into the history. Its draft is removed, with what else is
// left for later.
func (rep *Replica) made(d *driver.Decision) (Final, error) {
	e, body := d.Entry(), d.Body()
	encoded, err := d.Certified().Encode()
	if err != nil {
		return Final{}, err
	}
	l := history.Link{CID: e.CID(), Entry: e, Time: d.Time()}
	if err := rep.History.CheckNext(e); err == nil {
		rep.History.Add(l)
		if e.Lane == rep.charter.Owner {
			_ = rep.applyBody(l, body) // the entry is final, and a quorum has checked its body
		}
	}
	rep.offers.NoteFinal(d)
	heads, draft := rep.History.Heads(), rep.DraftPath(e.Lane) // the charter may change meanwhile
	rep.later.do(func() error {
		rep.History.CacheBody(l, body)
		rep.History.CacheLink(e, encoded)
		if _, err := rememberHeads(rep.Home, rep.Profile.Name, heads, func(head history.Link) bool { return head.CID == l.CID }); err != nil {
			return fmt.Errorf("remember the heads: %w", err)
		}
		return removeDraft(draft)
	})
	if e.Kind == ledger.KindSnapshot && rep.Options.Stored != nil {
		rep.Options.Stored(rep.vault)
	}
	return Final{l, d.Acks(), len(rep.charter.Members)}, nil
}

// Resume finishes what an interrupted run has begun in this device's lane. It is called before a
// new entry is made.
func (rep *Replica) Resume(ctx context.Context) error {
	return rep.ResumeLane(ctx, rep.Profile.Device)
}

// ResumeLane finishes the draft of a key's lane or, if there is none, an entry of that lane on
// which a member holds a lock.
func (rep *Replica) ResumeLane(ctx context.Context, key ident.PrivateKey) error {
	if key.Public() == rep.charter.Owner {
		if err := rep.settleOwnerHead(ctx, key); err != nil {
			return err
		}
	}
	if found, err := rep.ResumeDraft(ctx, key); found || err != nil {
		return err
	}
	return rep.ResumeLocked(ctx, key)
}

// ResumeDraft finishes the draft of a key's lane, or gives it up. It reports whether there was one
// that could still become final.
func (rep *Replica) ResumeDraft(ctx context.Context, key ident.PrivateKey) (found bool, err error) {
	d, err := rep.renewDraft(ctx, rep.readDraft(key.Public()))
	if err != nil {
		return false, err
	}
	e, ok := rep.pending(d.Entry, key.Public())
	if !ok {
		return false, rep.DropDraft(key.Public())
	}
	return true, rep.resumeEntry(ctx, key, e, ledger.Link{Entry: d.Entry, Body: d.Body})
}

// pending verifies an entry, and reports whether it can still become final in a lane.
func (rep *Replica) pending(signed ident.Signed, lane ident.PublicKey) (ledger.Entry, bool) {
	e, err := ledger.VerifyEntry(signed)
	if err != nil || e.Lane != lane || e.Vault != rep.vault || e.Height <= rep.History.Height(lane) {
		return e, false
	}
	if e.Kind == ledger.KindMandate { // any key can sign one; a true one is its driver's to finish, unless reports bind the owner
		return e, false
	}
	void := e.Charter != rep.charter.CID() // it is above the start of the charter in force
	if void && lane != rep.charter.Owner {
		rep.Warn("what was stored under the earlier rules cannot be committed; that data is sent again")
	}
	return e, !void
}

// resumeEntry offers a pending entry again.
func (rep *Replica) resumeEntry(ctx context.Context, key ident.PrivateKey, e ledger.Entry, l ledger.Link) error {
	defer rep.Flush()
	owners := e.Lane == rep.charter.Owner
	_, err := rep.offer(ctx, key, l.Entry, l.Body, true)
	if !owners && MeetsChange(err) {
		changed, failed := rep.awaitCharter(ctx)
		if failed != nil {
			return fmt.Errorf("finish an interrupted run: %w", failed)
		}
		if changed {
			_, err := rep.ResumeDraft(ctx, key)
			return err
		}
	}
	switch {
	case errors.Is(err, ErrGivenUp) && owners:
		rep.Warn("an interrupted change could not be finished, and is dropped: %v", err)
		return rep.DropDraft(e.Lane)
	case errors.Is(err, ErrGivenUp):
		rep.Warn("an interrupted run could not be finished (%v); its data is sent again", err)
		return rep.DropDraft(e.Lane)
	case err != nil && !errors.Is(err, ErrOvertaken):
		return fmt.Errorf("finish an interrupted run: %w", err)
	}
	return nil
}

// ResumeLocked finds an entry of a lane that members have locked and nobody has
// certified: its key signed it and the draft is lost.
func (rep *Replica) ResumeLocked(ctx context.Context, key ident.PrivateKey) error {
	for _, a := range rep.heard {
		if a.Err != nil {
			continue
		}
		lock := rep.History.OpenLock(a.Value, key.Public())
		if lock == (ledger.Lock{}) {
			continue
		}
		link, e, err := rep.Driver().EntryFrom(ctx, a.Member, lock.Entry)
		if err == nil {
			// A liar can name any entry that the key has signed. One above a gap could be neither finished nor given up.
			if _, ok := rep.pending(link.Entry, key.Public()); !ok || e.Height != rep.History.Height(e.Lane)+1 {
				continue
			}
			link.Body, err = rep.lockedBody(ctx, e, a.Member)
		}
		if err != nil {
			rep.Warn("%s holds an entry of an interrupted run and did not send it: %v", a.Member.Name, err)
			continue
		}
		return rep.resumeEntry(ctx, key, e, link)
	}
	return nil
}
