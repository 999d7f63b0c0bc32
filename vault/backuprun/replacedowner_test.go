//go:build slow

package backuprun

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/snapshot"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// nextPlace returns the place above the head of the owner's lane, at attempt 0.
func nextPlace(s *vault.Session) ledger.Place {
	owner := s.Replica.Charter().Owner
	return ledger.Place{Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Lane: owner, Height: s.Replica.History.Height(owner) + 1}
}

// laterAttempt returns a proposal at the attempt after a place's, with the reports of a quorum.
func laterAttempt(t *testing.T, s *vault.Session, owner ident.PrivateKey, at ledger.Place) ledger.Proposal {
	t.Helper()
	at.Attempt++
	attempt, err := ledger.SignAttempt(owner, ledger.Attempt{Place: at})
	must(t, err)
	p := ledger.Proposal{Place: at}
	for _, m := range s.Replica.Charter().Members[:s.Replica.Charter().Quorum()] {
		report, err := s.Replica.Member(m).Report(t.Context(), s.Replica.Vault(), attempt)
		must(t, err)
		p.Reports = append(p.Reports, report)
	}
	return p
}

// acknowledge hands a certificate to members, and returns their acks.
func acknowledge(t *testing.T, s *vault.Session, members []ledger.Member, l ledger.Link) (acks []ident.Signed) {
	t.Helper()
	for _, m := range members {
		ack, err := s.Replica.Member(m).Certify(t.Context(), s.Replica.Vault(), l.Cert)
		must(t, err)
		acks = append(acks, ack)
	}
	return acks
}

// A thief of the words has foreign keys certified for a new device, and the owner's enrolment replaces them.
// The member that still shows the thief's entry is the only one that answers when the device joins.
func TestReplacedEnrolmentGivesNoKeys(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	var kit local.Kit
	m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
	s, host, file := m.begin(t), m, filepath.Join(t.TempDir(), "text")
	host.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	text, _, err := devices.RequestToJoin(host.home, "shop", "host", m.opts)
	must(t, err)
	must(t, os.WriteFile(file, text, 0o600))
	request, err := devices.ReadRequest(file)
	must(t, err)

	owner, members, foreign := kit.Entropy.OwnerKey(), s.Replica.Charter().Members, kit.Entropy
	foreign[0]++
	g := s.Replica.History.Grants[s.Replica.Device()]
	g.Device, g.Index, g.Rights = request.Device, request.Index, ledger.Append
	grant, err := ledger.SignGrant(owner, g)
	must(t, err)
	var bodies [2][]byte
	for i, k := range []local.Kit{{Entropy: foreign}, kit} {
		sealed, err := local.SealKeys(k.Entropy, s.Replica.Chain().Since(s.Replica.Vault()), g.Rights, g.Index)
		must(t, err)
		bodies[i], err = ledger.EnrolBody{Grant: grant, Sealed: sealed}.Encode()
		must(t, err)
	}
	thiefs := ownersEntry(t, s, owner, ledger.KindEnrol, bodies[0], ledger.Proposal{Place: nextPlace(s)})
	owners := ownersEntry(t, s, owner, ledger.KindEnrol, bodies[1], laterAttempt(t, s, owner, nextPlace(s)))
	acknowledge(t, s, members[1:], owners)
	text, err = devices.Invite{Name: "shop", Charter: s.Replica.Profile.Charter, Grant: grant, Bootstrap: s.Replica.Profile.Bootstrap}.Text()
	must(t, err)
	must(t, os.WriteFile(file, text, 0o600))
	invite, err := devices.ReadInvite(file)
	must(t, err)

	node := func(m ledger.Member) string { return strings.Replace(m.Name, "op", "node", 1) }
	for _, member := range members[1:] {
		_, err := m.net.Break(t.Context(), testnet.Kill, node(member))
		must(t, err)
	}
	must(t, s.Replica.Driver().Adopt(t.Context(), members[0], thiefs))
	s.Close()
	join := devices.JoinOptions{Invite: invite, Options: m.opts}
	_, early := devices.Join(t.Context(), host.home, join)
	for _, member := range members[1:] {
		_, err := m.net.Heal(t.Context(), node(member))
		must(t, err)
	}
	if early != nil {
		_, err = devices.Join(t.Context(), host.home, join)
		must(t, err)
	}
	r, err := Run(t.Context(), host.begin(t), Backup{Name: "f", Stream: strings.NewReader("data"), Program: "test"})
	must(t, err)
	s = m.begin(t)
	snap, err := s.Catalog.Resolve(t.Context(), r.ID(), catalog.Filter{})
	must(t, err)
	v, err := s.Catalog.Read(t.Context(), snap, nil)
	must(t, err)
	defer v.Close()
	must(t, snapshot.Walk(t.Context(), v, snap.Info.Root, "/", func(string, *snapshot.Node) error { return nil }))
}

// An entry is certified at attempts 0 and 2, and the lane goes on. A reader was shown another one of
// attempt 1, and hears only from a member that has the first certificate.
func TestLaterEntrySettlesTheHead(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	var kit local.Kit
	m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
	s := m.begin(t)
	owner, members := kit.Entropy.OwnerKey(), s.Replica.Charter().Members
	revoke := func(name string, p ledger.Proposal) ledger.Link {
		body, err := ledger.RevokeBody{Device: ledgertest.Key(name).Public()}.Encode()
		must(t, err)
		return ownersEntry(t, s, owner, ledger.KindRevoke, body, p)
	}
	now := s.Replica.Options.Now()
	s.Replica.Options.Now = func() time.Time { return now } // so that an entry can be made twice
	first := revoke("final", ledger.Proposal{Place: nextPlace(s)})
	p := laterAttempt(t, s, owner, nextPlace(s))
	between := revoke("replaced", p)
	again := revoke("final", laterAttempt(t, s, owner, p.Place))
	acks := acknowledge(t, s, members[1:], again)
	must(t, s.Replica.Driver().Adopt(t.Context(), members[0], first))

	// What the reader keeps of the entry that a liar shows it.
	show := func(l ledger.Link) {
		e, err := ledger.VerifyEntry(l.Entry)
		must(t, err)
		encoded, err := ledger.Link{Entry: l.Entry, Cert: l.Cert}.Encode()
		must(t, err)
		s.Replica.History.Cut(e.Lane, e.Height-1)
		s.Replica.History.Add(history.Link{CID: e.CID(), Entry: e})
		s.Replica.History.CacheLink(e, encoded)
	}
	show(first)
	next := revoke("next", ledger.Proposal{Place: nextPlace(s), Acks: acks})
	acknowledge(t, s, members, next)
	show(between)

	answers, _, err := s.Replica.AskHeads(t.Context())
	must(t, err)
	st, err := s.Replica.Pull(t.Context(), answers[:1])
	if head, _ := s.Replica.History.Head(owner.Public()); err != nil || len(st.Unproved) > 0 || head.CID != next.Entry.CID() {
		t.Errorf("the head is at height %d, not counted: %v, %v", head.Entry.Height, st.Unproved, err)
	}
}
