package release

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/book"
	"holdfast/node/members"
	"holdfast/node/volume"
)

// learn asks the members of a vault which releases were certified, or taken back,
// since it last asked. What concerns nothing here is passed over; what does is
// verified under the charter that it names, and remembered. One honest member that
// answers is enough, and a lying one cannot make anything up.
func (r *Follower) learn(ctx context.Context, chain ledger.Chain) error {
	answers := members.AskAll(ctx, chain.Current().Members, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		err := r.learnFrom(ctx, chain, m)
		if err != nil && ctx.Err() == nil {
			r.Log.Debug("releases from a member rejected", "member", m.Name, "error", err)
		}
		return struct{}{}, err
	})
	if len(answers) == 0 {
		return members.ErrSilent
	}
	return nil
}

// learnFrom goes through what is new with one member, a few pages at most: a later
// look goes on there.
func (r *Follower) learnFrom(ctx context.Context, chain ledger.Chain, m ledger.Member) error {
	for range members.ReleasedPages {
		var from int64
		err := r.Volume.Use(ctx, func(p *volume.Stores) error {
			from = p.Book.Cursor(chain.ID(), m.Operator)
			return nil
		})
		if err != nil {
			return err
		}
		page, err := r.Witnesses.At(m.Node).Released(ctx, chain.ID(), from, members.ReleasedPage)
		if err != nil || len(page) == 0 {
			return err
		}
		err = r.Volume.Use(ctx, func(p *volume.Stores) error { return r.takeReleases(p, chain, m.Operator, page) })
		if errors.Is(err, errManyReleases) {
			return errors.Join(err, r.learnUndos(ctx, chain, m, from))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// teller is one member of a vault.
type teller struct {
	vault    ident.CID
	operator ident.PublicKey
}

// learnUndos reads on behind a release that has to wait, and takes in only undos. Strangers and liars can
// deny an undo that they have signed, and then nothing but its certificate ends a followed release.
//
// SPEC: others wait, but undos do not
func (r *Follower) learnUndos(ctx context.Context, chain ledger.Chain, m ledger.Member, from int64) error {
	at := teller{chain.ID(), m.Operator}
	r.mu.Lock()
	from = max(from, r.ahead[at])
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.ahead[at] = from
	}()
	for range members.ReleasedPages {
		page, err := r.Witnesses.At(m.Node).Released(ctx, chain.ID(), from, members.ReleasedPage)
		if err != nil || len(page) == 0 {
			return err
		}
		for _, encoded := range page {
			shown, err := ledger.ParseReleased(encoded)
			if err == nil && len(shown.Undo) > 0 {
				err = r.Volume.Use(ctx, func(p *volume.Stores) error { return r.takeRelease(p, chain, shown) })
			}
			if err != nil {
				return fmt.Errorf("undo: %w", err)
			}
			from = shown.Seq + 1
		}
	}
	return nil
}

// takeReleases takes a page of a member's releases in, and remembers how far it came.
func (r *Follower) takeReleases(p *volume.Stores, chain ledger.Chain, operator ident.PublicKey, page [][]byte) error {
	var next int64
	var failed error
	for _, encoded := range page {
		shown, err := ledger.ParseReleased(encoded)
		if err == nil {
			err = r.takeRelease(p, chain, shown)
		}
		if err != nil {
			failed = fmt.Errorf("deletion: %w", err)
			break
		}
		next = shown.Seq + 1
	}
	if next > 0 {
		failed = errors.Join(failed, p.Book.SetCursor(chain.ID(), operator, next))
	}
	return failed
}

var errManyReleases = errors.New("too many deletions are already being tracked")

func (r *Follower) takeRelease(p *volume.Stores, chain ledger.Chain, shown ledger.Released) error {
	release, err := ledger.ReadReleaseCertificate(shown.Cert)
	if err != nil {
		return err
	}
	if release.Vault != chain.ID() {
		return fmt.Errorf("%w: deletion of vault %v", ledger.ErrMismatch, release.Vault)
	}
	k, known, err := p.Book.Release(chain.ID(), release.CID())
	if err != nil || known && k.Undone {
		return err
	}
	if len(shown.Undo) > 0 {
		return takeUndo(p, chain, release, shown.Undo)
	}
	if known {
		return nil
	}
	keys, err := p.Book.KeysOf(release)
	if err != nil || len(keys) == 0 {
		return err
	}
	return r.takeCertificate(p, chain, release, shown.Cert)
}

// takeCertificate remembers a release. Its certificate proves as well that an entry
// has introduced its segments.
func (r *Follower) takeCertificate(p *volume.Stores, chain ledger.Chain, release ledger.Release, cert []byte) error {
	charter, ok := chain.At(release.Charter)
	if !ok {
		return fmt.Errorf("%w: %v", ledger.ErrCharter, release.Charter)
	}
	if _, err := ledger.VerifyReleaseCertificate(cert, charter); err != nil {
		return err
	}
	most := r.most
	if r.Volume.Listed(chain.ID()) {
		most = book.MaxListedReleases
	}
	followed, err := p.Book.Releases(chain.ID(), false)
	if err == nil && len(followed) >= most {
		err = errManyReleases
	}
	if err == nil {
		err = errors.Join(p.Book.MarkCertified(chain.ID(), release.Segments), p.Book.Flush())
	}
	if err != nil {
		return err
	}
	return p.Book.KeepRelease(chain.ID(), release.CID(), cert)
}

// takeUndo remembers that a release was taken back.
func takeUndo(p *volume.Stores, chain ledger.Chain, release ledger.Release, cert []byte) error {
	if err := members.VerifyUndo(chain, release, cert); err != nil {
		return err
	}
	return p.Book.UndoRelease(chain.ID(), release.CID())
}
