package sessiontest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/local"
)

// HandOpinion hands a guardian's signed opinion to all members.
func HandOpinion(ctx context.Context, s *vault.Session, stance ledger.Stance, opinion ident.Signed) error {
	wait := poll.Wait{Enough: len(s.Replica.Charter().Members), Limit: poll.AskLimit}
	answers := poll.Gather(ctx, s.Replica.Charter().Members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, s.Replica.Member(m).Opine(ctx, s.Replica.Vault(), stance, opinion)
	})
	var failed error
	for _, a := range answers {
		failed = errors.Join(failed, a.Err)
	}
	return failed
}

// FreezeFor takes a change as far as the freezes, as a run does that is killed then.
func FreezeFor(ctx context.Context, s *vault.Session, e seal.Entropy, c charters.Change) error {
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
func CertifyChange(t *testing.T, s *vault.Session, e seal.Entropy, c charters.Change) (ledger.Link, error) {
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
	signed, err := s.Replica.Sign(e.OwnerKey(), ledger.Entry{Kind: ledger.KindCharter}, body)
	if err != nil {
		return ledger.Link{}, err
	}
	entry, err := ledger.VerifyEntry(signed)
	if err != nil {
		return ledger.Link{}, err
	}
	return Certify(t, s, e.OwnerKey(), ledger.Proposal{Place: PlaceOf(s, entry, 0), Entry: entry.CID()}, ledger.Link{V: 1, Entry: signed, Body: body}), nil
}

// KeepUntold makes a change final and notes the charter on this machine, as a run does that is
// killed before it has told a member.
func KeepUntold(t *testing.T, s *vault.Session, e seal.Entropy, c charters.Change) error {
	link, err := CertifyChange(t, s, e, c)
	if err != nil {
		return err
	}
	encoded, err := link.Encode()
	if err != nil {
		return err
	}
	dir := filepath.Join(s.Replica.Home.CacheDir(s.Replica.Vault()), "charters")
	return errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, fmt.Sprint(s.Replica.Chain().Len()+1)), encoded, 0o600))
}

// HalfUndo has two members take a release back, as a client does that is killed then.
func HalfUndo(ctx context.Context, s *vault.Session, release ident.CID) error {
	signed, err := ledger.SignUndo(s.Replica.Profile.Device, ledger.Undo{Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Release: release, Clock: ledger.Millis(s.Replica.Options.Now())})
	for _, m := range s.Replica.Charter().Members[:2] {
		if err == nil {
			_, err = s.Replica.Member(m).Undo(ctx, s.Replica.Vault(), signed)
		}
	}
	return err
}

// Met returns the operators of the nodes that this session has spoken to, or read of.
func Met(s *vault.Session) map[ident.PublicKey]bool {
	met := map[ident.PublicKey]bool{}
	for _, n := range s.Replica.Host.Known() {
		met[n.Certificate.Operator] = true
	}
	return met
}

// OfferKeysToOne has one member vote for an enrolment that gives a device the identity in force, as
// a run does that is killed then and loses its draft. It returns the sealed keys.
func OfferKeysToOne(t *testing.T, s *vault.Session, e seal.Entropy, device ident.PublicKey) []byte {
	g := s.Replica.History.Grants[device]
	sealed, err := local.SealKeys(e, s.Replica.Chain().Since(s.Replica.Vault()), g.Rights, g.Index)
	must(t, err)
	body, err := ledger.EnrolBody{Grant: s.Replica.History.SignedGrants[device], Sealed: sealed}.Encode()
	must(t, err)
	signed, err := s.Replica.Sign(e.OwnerKey(), ledger.Entry{Kind: ledger.KindEnrol}, body)
	must(t, err)
	entry, err := ledger.VerifyEntry(signed)
	must(t, err)
	at := PlaceOf(s, entry, 0)
	proposal, err := ledger.SignProposal(e.OwnerKey(), ledger.Proposal{Place: at, Entry: entry.CID()})
	must(t, err)
	_, err = s.Replica.Driver().AskVote(t.Context(), s.Replica.Charter().Members[0], at, proposal, ledger.Link{V: 1, Entry: signed, Body: body})
	must(t, err)
	return sealed
}

// PlaceOf returns the place of an entry at one attempt.
func PlaceOf(s *vault.Session, e ledger.Entry, attempt int64) ledger.Place {
	return ledger.Place{Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Lane: e.Lane, Height: e.Height, Attempt: attempt}
}

// Certificate collects all members' votes for a proposal.
func Certificate(t *testing.T, s *vault.Session, key ident.PrivateKey, p ledger.Proposal, l ledger.Link) []byte {
	t.Helper()
	proposal, err := ledger.SignProposal(key, p)
	must(t, err)
	var votes []ident.Signed
	for _, m := range s.Replica.Charter().Members {
		vote, err := s.Replica.Driver().AskVote(t.Context(), m, p.Place, proposal, l)
		must(t, err)
		votes = append(votes, vote)
	}
	cert, err := ledger.NewCertificate(votes, s.Replica.Charter())
	must(t, err)
	return cert
}

// Certify takes a proposal through both phases at all members, and returns its link with their acks.
func Certify(t *testing.T, s *vault.Session, key ident.PrivateKey, p ledger.Proposal, l ledger.Link) ledger.Link {
	t.Helper()
	l.Cert = Certificate(t, s, key, p, l)
	for _, m := range s.Replica.Charter().Members {
		ack, err := s.Replica.Member(m).Certify(t.Context(), s.Replica.Vault(), l.Cert)
		must(t, err)
		l.Acks = append(l.Acks, ack)
	}
	return l
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
