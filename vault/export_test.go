//go:build slow

package vault

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/charters"
	"holdfast/vault/local"
	"holdfast/vault/local/statefile"
	"holdfast/vault/replica/poll"
)

// HandOpinion hands a guardian's signed opinion to all members.
func (s *Session) HandOpinion(ctx context.Context, stance ledger.Stance, opinion ident.Signed) error {
	wait := poll.Wait{Enough: len(s.Charter().Members), Limit: poll.AskLimit}
	answers := poll.Gather(ctx, s.Charter().Members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, s.Member(m).Opine(ctx, s.Vault(), stance, opinion)
	})
	var failed error
	for _, a := range answers {
		failed = errors.Join(failed, a.Err)
	}
	return failed
}

// FreezeFor takes a change as far as the freezes, as a run does that is killed then.
func (s *Session) FreezeFor(ctx context.Context, e seal.Entropy, c charters.Change) error {
	if err := s.Charters.BeginOwner(ctx, e); err != nil {
		return err
	}
	p, err := s.Charters.Prepare(ctx, e, c)
	if err == nil {
		_, err = s.Charters.Freeze(ctx, p.Signed)
	}
	return err
}

// CertifyChange has the members acknowledge a change, of which the session takes no note.
func (s *Session) CertifyChange(t *testing.T, e seal.Entropy, c charters.Change) (ledger.Link, error) {
	ctx := t.Context()
	if err := s.Charters.BeginOwner(ctx, e); err != nil {
		return ledger.Link{}, err
	}
	p, err := s.Charters.Prepare(ctx, e, c)
	if err != nil {
		return ledger.Link{}, err
	}
	freezes, err := s.Charters.Freeze(ctx, p.Signed)
	if err != nil {
		return ledger.Link{}, err
	}
	body, err := ledger.CharterBody{Charter: p.Signed, Freezes: freezes}.Encode()
	if err != nil {
		return ledger.Link{}, err
	}
	signed, err := s.Sign(e.OwnerKey(), ledger.Entry{Kind: ledger.KindCharter}, body)
	if err != nil {
		return ledger.Link{}, err
	}
	entry, err := ledger.VerifyEntry(signed)
	if err != nil {
		return ledger.Link{}, err
	}
	return certify(t, s, e.OwnerKey(), ledger.Proposal{Place: placeOf(s, entry, 0), Entry: entry.CID()}, ledger.Link{V: 1, Entry: signed, Body: body}), nil
}

// KeepUntold makes a change final and notes the charter on this machine, as a run does that is
// killed before it has told a member.
func (s *Session) KeepUntold(t *testing.T, e seal.Entropy, c charters.Change) error {
	link, err := s.CertifyChange(t, e, c)
	if err != nil {
		return err
	}
	encoded, err := link.Encode()
	if err != nil {
		return err
	}
	dir := filepath.Join(s.Home.CacheDir(s.Vault()), "charters")
	return errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, fmt.Sprint(s.Chain().Len()+1)), encoded, 0o600))
}

// HalfUndo has two members take a release back, as a client does that is killed then.
func (s *Session) HalfUndo(ctx context.Context, release ident.CID) error {
	signed, err := ledger.SignUndo(s.Profile.Device, ledger.Undo{Vault: s.Vault(), Charter: s.Charter().CID(), Release: release, Clock: ledger.Millis(s.Options.Now())})
	for _, m := range s.Charter().Members[:2] {
		if err == nil {
			_, err = s.Member(m).Undo(ctx, s.Vault(), signed)
		}
	}
	return err
}

// Met returns the operators of the nodes that this session has spoken to, or read of.
func (s *Session) Met() map[ident.PublicKey]bool {
	met := map[ident.PublicKey]bool{}
	for _, n := range s.Host.Known() {
		met[n.Certificate.Operator] = true
	}
	return met
}

// OfferKeysToOne has one member vote for an enrolment that gives a device the identity in force, as
// a run does that is killed then and loses its draft. It returns the sealed keys.
func (s *Session) OfferKeysToOne(t *testing.T, e seal.Entropy, device ident.PublicKey) []byte {
	g := s.History.Grants[device]
	sealed, err := local.SealKeys(e, s.Chain().Since(s.Vault()), g.Rights, g.Index)
	must(t, err)
	body, err := ledger.EnrolBody{Grant: s.History.SignedGrants[device], Sealed: sealed}.Encode()
	must(t, err)
	signed, err := s.Sign(e.OwnerKey(), ledger.Entry{Kind: ledger.KindEnrol}, body)
	must(t, err)
	entry, err := ledger.VerifyEntry(signed)
	must(t, err)
	at := placeOf(s, entry, 0)
	proposal, err := ledger.SignProposal(e.OwnerKey(), ledger.Proposal{Place: at, Entry: entry.CID()})
	must(t, err)
	_, err = s.AskVote(t.Context(), s.Charter().Members[0], at, proposal, ledger.Link{V: 1, Entry: signed, Body: body})
	must(t, err)
	return sealed
}

// BackupAs is a backup in a new container: the machine has that name, and no notes of earlier runs.
func (s *Session) BackupAs(t *testing.T, name string, b Backup) Result {
	c, work, err := s.newCommit(t.Context(), b)
	must(t, err)
	defer c.close()
	c.subject.common.Host = name
	must(t, os.RemoveAll(statefile.Censuses.In(s.openNotes().dir).Path))
	snap, _, err := c.read(t.Context(), work)
	must(t, err)
	r, err := c.finish(work, snap)
	must(t, err)
	return r
}

// BackupUnderItsName stores an object as earlier releases did, with the source of its host and name.
func (s *Session) BackupUnderItsName(ctx context.Context, b Backup) (Result, error) {
	return s.backupOnce(ctx, b)
}
