package catchup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// This file holds how a member takes in what was released. A release of an earlier charter is judged
// with its request and by the member's own arithmetic, and one that is new hears of all there are:
// so the requests are looked for as far back as it takes, and no refusal hides what comes behind it.

const (
	releasesLimit   = 4 * time.Minute // for what one member has to show, in one run
	maxPastRequests = 1 << 17         // of one member that are looked through
)

// releases takes what was released, and taken back, since this member was last asked.
func (t *vaultPull) releases(ctx context.Context, charter ledger.Charter, m ledger.Member) error {
	ctx, cancel := context.WithTimeout(ctx, releasesLimit)
	defer cancel()
	at := pullCursor{t.vault, tellerOf(charter, m)}
	past := pastRequests{shown: func(ctx context.Context, after ident.CID) ([][]byte, error) {
		return ask(ctx, func(ctx context.Context) ([][]byte, error) { return t.At(m.Node).Cases(ctx, t.vault, after) })
	}}
	for range members.ReleasedPages {
		from := t.next(at)
		page, err := ask(ctx, func(ctx context.Context) ([][]byte, error) {
			return t.At(m.Node).Released(ctx, t.vault, from, members.ReleasedPage)
		})
		if err == nil && len(page) == 0 {
			t.again(at)
		}
		if err != nil || len(page) == 0 {
			return err
		}
		for _, encoded := range page {
			if err := t.release(ctx, &past, at, encoded); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *vaultPull) release(ctx context.Context, past *pastRequests, at pullCursor, encoded []byte) error {
	r, err := ledger.ParseReleased(encoded)
	if err != nil {
		return err
	}
	about, err := ledger.ReadReleaseCertificate(r.Cert)
	if err != nil {
		return err
	}
	err = t.takeRelease(ctx, past, about, r.Cert)
	switch refused := errors.Is(err, ledger.ErrNotFree); {
	case refused && len(r.Undo) > 0:
		// It was taken back, and what it had released is in use again.
		if err = t.keepUndone(ctx, r); err != nil {
			t.Log.Debug("cannot save the undo of a refused release", "vault", t.vault.String(), "release", about.CID().String(), "reason", err)
			t.pass(at, r.Seq, false) // its entries may be missing here yet
			return nil
		}
	case refused:
		err = t.refused.add(t.vault, about.CID(), r.Cert, maxToRetry)
	case err == nil:
		err = t.takeUndo(ctx, r.Undo)
	}
	// A member that does not show the request of an old release hides nothing else by it.
	if err != nil && !comesAgain(err) {
		return err
	}
	t.pass(at, r.Seq, err == nil)
	return nil
}

// comesAgain reports whether a release that failed with err is passed over for now, and shown again.
func comesAgain(err error) bool {
	return errors.Is(err, errNoRoom) || errors.Is(err, ledger.ErrUnknownRequest) || errors.Is(err, ledger.ErrCharter) || errors.Is(err, member.ErrFull)
}

// pullPlace is how far a member's releases have been looked through.
//
// SPEC: what finds no room among those that wait, or comes without its request, is passed over, and shown
// again when all behind it have been: strangers' vaults, which may take all the room, hold up no other
// vault.
type pullPlace struct {
	next   int64 // number
	missed int64 // the first that was passed over, or 0
}

func (t *vaultPull) next(at pullCursor) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return max(t.cursors[at].next, 1)
}

func (t *vaultPull) pass(at pullCursor, seq int64, kept bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	place := t.cursors[at]
	if place.next = seq + 1; !kept && place.missed == 0 {
		place.missed = seq
	}
	t.cursors[at] = place
}

// again begins at the first that was passed over, if any was.
func (t *vaultPull) again(at pullCursor) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if place := t.cursors[at]; place.missed > 0 {
		t.cursors[at] = pullPlace{next: place.missed}
	}
}

// fromTheStart has the members of the vault show all that was released once more.
func (t *vaultPull) fromTheStart() {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.cursors, func(at pullCursor, _ pullPlace) bool { return at.vault == t.vault })
}

// takeRelease takes a release, and before it its request if that is needed.
func (t *vaultPull) takeRelease(ctx context.Context, past *pastRequests, about ledger.Release, cert []byte) error {
	err := t.Own.Release(ctx, t.vault, cert)
	if !errors.Is(err, ledger.ErrUnknownRequest) {
		return err
	}
	c, err := past.find(ctx, about.Request)
	if err == nil {
		err = t.takeCase(ctx, c)
	}
	if err != nil {
		return err
	}
	return t.Own.Release(ctx, t.vault, cert)
}

// takeUndo takes what took a release back, if anything did. One of an earlier charter may come too
// late: what it would bring back is gone, or this node was cut off.
func (t *vaultPull) takeUndo(ctx context.Context, cert []byte) error {
	if len(cert) == 0 {
		return nil
	}
	err := t.Own.Undone(ctx, t.vault, cert)
	if errors.Is(err, member.ErrVoidUndo) {
		return nil // it would keep a valid one out of the queue
	}
	if !errors.Is(err, ledger.ErrTooLate) {
		return err
	}
	u, err := ledger.ReadUndoCertificate(cert)
	if err != nil {
		return err
	}
	return t.late.add(t.vault, u.Release, cert, maxToRetry)
}

// keepUndone takes a release that is not free here together with its undo.
func (t *vaultPull) keepUndone(ctx context.Context, r ledger.Released) error {
	err := t.Volume.Use(ctx, func(p *volume.Stores) error { return p.Member.KeepUndone(t.vault, r.Cert, r.Undo) })
	if err != nil {
		return err
	}
	return t.takeUndo(ctx, r.Undo)
}

// retryReleases tries releases again that this member's arithmetic has refused: they may have come
// before others on which they count, or an entry that needed what they take came to nothing.
func (t *vaultPull) retryReleases(ctx context.Context) {
	t.refused.retry(t.vault, func(r retried) error {
		err := t.Own.Release(ctx, t.vault, r.cert)
		if errors.Is(err, ledger.ErrUnknownRequest) {
			t.fromTheStart() // who shows it again shows its request too
			return nil
		}
		if err != nil {
			t.Log.Debug("release rejected", "vault", t.vault.String(), "reason", err)
		}
		return err
	})
}

// pastRequests finds requests of one member by their names. The member shows them by pages, the
// newest first; what is remembered is where they stand, and one page.
type pastRequests struct {
	shown func(ctx context.Context, after ident.CID) ([][]byte, error)

	behind map[ident.CID]ident.CID // request -> the one behind which its page begins
	last   ident.CID               // behind which nothing was looked at yet
	page   map[ident.CID]ledger.Case
}

func (p *pastRequests) find(ctx context.Context, request ident.CID) (ledger.Case, error) {
	if p.behind == nil {
		p.behind = map[ident.CID]ident.CID{}
	}
	for {
		if c, ok := p.page[request]; ok {
			return c, nil
		}
		before := len(p.behind)
		after, known := p.behind[request]
		if !known {
			after = p.last
		}
		if err := p.turn(ctx, after); err != nil {
			return ledger.Case{}, err
		}
		_, found := p.page[request]
		if !found && (known || len(p.behind) == before || len(p.behind) > maxPastRequests) {
			return ledger.Case{}, fmt.Errorf("%w: %s was not sent", ledger.ErrUnknownRequest, request)
		}
	}
}

// turn fetches the page behind a request.
func (p *pastRequests) turn(ctx context.Context, after ident.CID) error {
	shown, err := p.shown(ctx, after)
	if err != nil {
		return err
	}
	p.page = map[ident.CID]ledger.Case{}
	next := after
	for _, encoded := range shown {
		c, err := ledger.ParseCase(encoded)
		if err != nil {
			return err
		}
		next = c.Request.CID()
		p.page[next] = c
		if _, again := p.behind[next]; !again {
			p.behind[next] = after
		}
	}
	if after == p.last {
		p.last = next
	}
	return nil
}
