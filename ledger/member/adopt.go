package member

import (
	"errors"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Adopt takes a certified link with its body, from whoever has it: how a member that
// was away catches up, lane by lane, in order of height. A link that is known is
// taken again, which repairs its file. Nothing is signed: for the ack, call Certify.
// The link of a charter with the acks of a quorum brings it into force, whatever else of
// its lane is here; other links are taken under the charters that are known.
// The certificate may be below what this member has promised; it votes for nothing on
// top of such a head.
// Peer is who has sent the link unasked, or zero: see checkReplacer.
func (s *Store) Adopt(vault ident.CID, peer ident.PublicKey, link ledger.Link) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	if link.Cert.IsZero() || link.Body == nil {
		return fmt.Errorf("adopt entry: %w: certificate and body are needed", ledger.ErrInvalid)
	}
	link.Cert = unpadded(link.Cert, ledger.PlainCertificate)
	if err := v.succeed(link); err != nil {
		return fmt.Errorf("adopt entry: %w", err)
	}
	e, c, err := v.chain().Verify(link)
	if err != nil {
		return fmt.Errorf("adopt entry: %w", err)
	}
	ch, err := v.charterOf(e.Charter)
	if err != nil {
		return fmt.Errorf("adopt entry: %w", err)
	}
	eff, err := v.adoptedEffect(ch, e, link.Body)
	if err != nil {
		return fmt.Errorf("adopt entry: %w", err)
	}
	defer v.lockOwnerFiles(e.Lane)()
	defer v.lockEntry(c.Entry)()
	t := &taking{vault: v, certificate: c, cert: link.Cert, adopted: &adopted{entry: e, link: link, eff: eff, from: peer}}
	if err = t.run(); err == nil && !t.renews() {
		err = v.heal(e, link, eff)
	}
	if errors.Is(err, ledger.ErrStale) || errors.Is(err, ledger.ErrFrozen) {
		if failed := t.keepRefused(); failed != nil {
			err = fmt.Errorf("%w, and it cannot be kept: %w", err, failed)
		}
	}
	if err == nil {
		err = v.getReady()
	}
	if errors.Is(err, ledger.ErrFork) && e.Height == t.was.Height+1 && v.chain().ProvesPrev(e) {
		v.noteFollowed(e)
	}
	return v.explain(c.Place(), err)
}

// noteFollowed remembers that a certified entry follows another one than the head, which is void
// then. After a restart, catching up shows that entry again.
//
// SPEC: An entry that a certified one follows wins whatever its attempt.
func (v *vault) noteFollowed(e ledger.Entry) { v.followed.Store(e.Lane, e.Prev) }

func (v *vault) isFollowed(lane ident.PublicKey, entry ident.CID) bool {
	followed, ok := v.followed.Load(lane)
	return ok && followed == entry
}

// heal writes the file of a certified entry again, if it is damaged.
func (v *vault) heal(e ledger.Entry, l ledger.Link, eff ledger.Effect) error {
	v.files.Lock()
	defer v.files.Unlock()
	if _, _, err := v.readEntry(e.CID()); err == nil {
		return nil
	}
	v.store.cfg.Log.Warn("repaired an entry file", "vault", v.id, "entry", e.CID())
	size, err := v.dirs.paidBy(payer{use: forUpkeep}).writeEntry(e.CID(), l)
	if err != nil {
		return fmt.Errorf("keep entry: %w", err)
	}
	return v.upkeep(func(x index) error {
		rec, known, err := x.entry(e.CID())
		if err != nil || !known {
			return err
		}
		rec.Size = size
		if err := x.putEntry(e.CID(), rec); err != nil {
			return err
		}
		if e.Kind != ledger.KindSnapshot {
			return nil
		}
		return x.completeTable(e.CID(), eff)
	})
}
