package clienttest

import (
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/deletion/requests"
)

// RequestDeletion asks for the deletion of a snapshot, and leaves the request open.
func (m *Merchant) RequestDeletion(s *vault.Session, ref string) {
	m.T.Helper()
	snap, err := s.Catalog.Resolve(m.T.Context(), ref, catalog.Filter{})
	if err == nil {
		_, err = s.Requests.Request(m.T.Context(), []catalog.Snapshot{snap}, "a test", m.Owner())
	}
	if err != nil {
		m.T.Fatal(err)
	}
}

// Forget asks for named snapshots and carries out what has passed.
func (m *Merchant) Forget(s *vault.Session, owner ident.PrivateKey, refs ...string) []requests.Carried {
	m.T.Helper()
	choice, err := s.Forget.Choose(m.T.Context(), forget.Forget{Refs: refs})
	if err != nil {
		m.T.Fatal(err)
	}
	if _, err := s.Requests.Request(m.T.Context(), choice.Unasked(), "a test", owner); err != nil {
		m.T.Fatal(err)
	}
	return m.CarryOut(s)
}

// CarryOut carries out every request that has passed.
func (m *Merchant) CarryOut(s *vault.Session) (done []requests.Carried) {
	m.T.Helper()
	cases, err := s.Requests.Cases(m.T.Context())
	if err != nil {
		m.T.Fatal(err)
	}
	for _, k := range cases {
		if k.State != ledger.StatePassed {
			continue
		}
		one, err := s.Requests.CarryOut(m.T.Context(), k)
		if err != nil {
			m.T.Fatal(err)
		}
		done = append(done, one)
	}
	return done
}
