package member

import (
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// FollowUndo is Undone for a certificate of an earlier charter that came too late here: this member
// was cut off while a quorum took the release back. Answers are standings over a nonce about this
// release alone, in any order. Once a quorum of the charter in force says that it is taken back, no
// holder goes on with it, whatever this member has told them. Fewer is ErrNoQuorum, and changes
// nothing.
func (s *Store) FollowUndo(vault ident.CID, certificate []byte, nonce [16]byte, answers []ident.Signed) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	u, err := ledger.ReadUndoCertificate(certificate)
	if err != nil {
		return err
	}
	ch := v.inForce()
	undone := saying(ch, u.Release, nonce, answers, func(st ledger.Standing) bool { return st.States[0].State == ledger.ReleaseUndone })
	if undone < ch.Quorum() {
		return fmt.Errorf("follow undo of deletion %s: %w: confirmed by %d of %d members", u.Release, ledger.ErrNoQuorum, undone, ch.Quorum())
	}
	return s.takeUndo(vault, certificate, true)
}

// saying counts the members of a charter whose standing about one release is under that charter, and
// says what is asked.
func saying(ch ledger.Charter, release ident.CID, nonce [16]byte, answers []ident.Signed, what func(ledger.Standing) bool) (said int) {
	for _, st := range standingsOf(ch, []ident.CID{release}, nonce, answers) {
		if what(st) {
			said++
		}
	}
	return said
}

// standingsOf returns the answers about some releases that verify under a charter, at most one of each member.
func standingsOf(ch ledger.Charter, releases []ident.CID, nonce [16]byte, answers []ident.Signed) (standings []ledger.Standing) {
	for _, m := range ch.Members {
		for _, a := range answers {
			st, err := ledger.VerifyStanding(a, ch, m, nonce, releases)
			if err == nil && st.Charter == ch.CID() {
				standings = append(standings, st)
				break
			}
		}
	}
	return standings
}
