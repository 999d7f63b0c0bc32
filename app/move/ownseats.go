package move

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/node/identity"
	"holdfast/store/seats"
)

// ownSeatsKnowAll reports whether every quorum has a seat of this machine's store that has answered. A proof of freshness
// needs more members, because one may lie; these run here.
func (m *Move) ownSeatsKnowAll(s *source) bool {
	l, err := seats.Load(m.Home.Dir)
	if err != nil || len(s.standing.Unproved) > 0 {
		return false
	}
	var nodes []ident.PublicKey
	for _, seat := range l.Active() {
		if cert, _, err := identity.ReadCertificate(l.NodeDir(seat)); err == nil {
			nodes = append(nodes, cert.Node)
		}
	}
	charter := s.Session.Replica.Charter()
	others := len(charter.Members)
	for _, answer := range s.Replica.Heard() {
		if answer.Err == nil && slices.Contains(nodes, answer.Member.Node) {
			others--
		}
	}
	return others < charter.Quorum()
}
