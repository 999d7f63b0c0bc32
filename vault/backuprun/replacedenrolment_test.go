//go:build slow

package backuprun

import (
	"errors"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/check"
	"holdfast/vault/local"
	"holdfast/vault/status"
)

// ownersEntry signs the next entry of the owner's lane, and has all members vote for it.
func ownersEntry(t *testing.T, s *vault.Session, owner ident.PrivateKey, kind ledger.Kind, body []byte, p ledger.Proposal) ledger.Link {
	t.Helper()
	signed, err := s.Replica.Sign(owner, ledger.Entry{Kind: kind}, body)
	must(t, err)
	p.Entry = signed.CID()
	proposal, err := ledger.SignProposal(owner, p)
	must(t, err)
	var votes []ident.Signed
	for _, m := range s.Replica.Charter().Members {
		vote, err := s.Replica.Member(m).Propose(t.Context(), s.Replica.Vault(), proposal, signed, body)
		must(t, err)
		votes = append(votes, vote)
	}
	cert, err := ledger.NewCertificate(votes, s.Replica.Charter())
	must(t, err)
	return ledger.Link{Entry: signed, Cert: cert, Body: body}
}

// With the words, a thief shows members an enrolment that is not final, adds a snapshot as that device,
// and replaces the enrolment. Honest members then hold a lane that is neither enrolled nor revoked.
func TestReplacedEnrolmentBlocksNothing(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	var kit local.Kit
	m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
	backup := func(s *vault.Session) string {
		t.Helper()
		r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader(s.Replica.Device().String()), Program: "test"})
		must(t, err)
		return r.ID()
	}
	s := m.begin(t)
	honest := backup(s)

	owner, members, profile := kit.Entropy.OwnerKey(), s.Replica.Charter().Members, s.Replica.Profile
	profile.Device = ledgertest.Key("thief")
	grant := s.Replica.History.Grants[s.Replica.Device()]
	grant.Device = profile.Device.Public()
	var err error
	profile.Grant, err = ledger.SignGrant(owner, grant)
	must(t, err)
	enrol, err := ledger.EnrolBody{Grant: profile.Grant}.Encode()
	must(t, err)
	p := ledger.Proposal{Place: ledger.Place{Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Lane: owner.Public(), Height: s.Replica.History.Height(owner.Public()) + 1}}
	enrolment := ownersEntry(t, s, owner, ledger.KindEnrol, enrol, p)
	p.Attempt = 1
	attempt, err := ledger.SignAttempt(owner, ledger.Attempt{Place: p.Place})
	must(t, err)
	var reports []ident.Signed
	for _, member := range members {
		report, err := s.Replica.Member(member).Report(t.Context(), s.Replica.Vault(), attempt)
		must(t, err)
		reports = append(reports, report)
	}
	for _, member := range members {
		must(t, s.Replica.Driver().Adopt(t.Context(), member, enrolment))
	}
	thief := m
	thief.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	must(t, thief.home.Reserve(profile.Name))
	must(t, thief.home.Save(profile))
	stray := backup(thief.begin(t))
	revoke, err := ledger.RevokeBody{Device: ledgertest.Key("another").Public()}.Encode()
	must(t, err)
	p.Reports = reports[:s.Replica.Charter().Quorum()]
	revocation := ownersEntry(t, s, owner, ledger.KindRevoke, revoke, p)
	for _, member := range members {
		_, err := s.Replica.Member(member).Certify(t.Context(), s.Replica.Vault(), revocation.Cert)
		must(t, err)
	}
	s.Close()

	m.home.Cache = t.TempDir()
	s, err = vault.Open(t.Context(), m.home, "shop", m.opts)
	must(t, err)
	defer s.Close()
	if st, err := s.Replica.Sync(t.Context()); err != nil || st.Freshness != ledger.FreshProven {
		t.Errorf("sync: %+v, %v", st, err)
	}
	if snap, err := s.Catalog.Resolve(t.Context(), catalog.Latest, catalog.Filter{}); err != nil || snap.ID() != honest {
		t.Errorf("the latest snapshot is %.8s, want %.8s: %v", snap.ID(), honest, err)
	}
	// Members that collude can certify such a lane without the words.
	snap, _ := s.Catalog.Resolve(t.Context(), stray, catalog.Filter{})
	if !errors.Is(snap.Closed, catalog.ErrNotEnrolled) {
		t.Errorf("the thief's snapshot: open %v, %v", snap.Open, snap.Closed)
	}
	if _, err := s.Charters.Change(t.Context(), kit.Entropy, charters.Change{Rotate: true}); err != nil {
		t.Errorf("rotate: %v", err)
	}
	// Checks fail until the owner revokes the device, by the name that they show.
	amiss := func() int {
		h, err := check.Run(t.Context(), s, check.Options{Trees: true})
		must(t, err)
		return h.Findings(status.Status{}, poll.Standing{}).Wrong
	}
	before := amiss()
	if _, err := s.Registry.RevokeDevice(t.Context(), kit.Entropy, snap.Device); err != nil {
		t.Errorf("revoke %q: %v", snap.Device, err)
	}
	if after := amiss(); before != 1 || after != 0 {
		t.Errorf("%d snapshots fail a check before the revocation, %d after it", before, after)
	}
	if _, err := s.Replica.History.FindDevice(owner.Public().String()); err == nil {
		t.Error("the owner's lane passes for a device")
	}
	backup(s)
}
