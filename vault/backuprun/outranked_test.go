//go:build slow

package backuprun

import (
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/local"
)

// certifiedLater returns the link of an entry that members certify at a later attempt. No member gets it.
func certifiedLater(t *testing.T, s *vault.Session, members []ledger.Member, attempt int64, signed ident.Signed, body []byte) []byte {
	t.Helper()
	at := ledger.Place{Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Lane: s.Replica.Device(), Height: 1, Attempt: attempt}
	question, err := ledger.SignAttempt(s.Replica.Profile.Device, ledger.Attempt{Place: at})
	must(t, err)
	var reports, votes []ident.Signed
	for _, m := range members {
		report, err := s.Replica.Member(m).Report(t.Context(), s.Replica.Vault(), question)
		must(t, err)
		reports = append(reports, report)
	}
	proposal, err := ledger.SignProposal(s.Replica.Profile.Device, ledger.Proposal{Place: at, Entry: signed.CID(), Reports: reports})
	must(t, err)
	for _, m := range members {
		vote, err := s.Replica.Driver().AskVote(t.Context(), m, at, proposal, ledger.Link{Entry: signed, Body: body})
		must(t, err)
		votes = append(votes, vote)
	}
	cert, err := ledger.NewCertificate(votes, s.Replica.Charter())
	must(t, err)
	link, err := ledger.Link{V: 1, Entry: signed, Cert: cert}.Encode()
	must(t, err)
	return link
}

// An entry is certified at attempt 0, a rival at 1, and the first becomes final at 2. Members lose their
// disks one by one, and get it back with its first certificate. A liar then shows the rival to a
// machine without a cache, which still finds the later snapshots.
func TestRivalOfAHigherAttemptHidesNothing(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	var kit local.Kit
	m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
	s := m.begin(t)
	members, lane := s.Replica.Charter().Members, s.Replica.Device()
	first, body := m.prepareEntry(t, s, "first")
	cert, err := ledger.NewCertificate(voteOfSome(t, s, 3, first, body), s.Replica.Charter())
	must(t, err)
	lost, lostBody := m.secondEntry(t, s, "lost")
	link := certifiedLater(t, s, members[1:], 1, lost, lostBody)
	must(t, s.Replica.DropDraft(lane))
	_, err = s.Replica.Member(members[0]).Certify(t.Context(), s.Replica.Vault(), cert)
	must(t, err)
	s.Close()
	s = m.begin(t)
	r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("newest"), Program: "test"})
	must(t, err)
	s.Close()
	liar := members[3]
	for _, honest := range members[:3] {
		name := ""
		for _, n := range m.net.Names() {
			if m.net.OperatorOf(n) == honest.Name {
				name = n
			}
		}
		_, err := m.net.Break(t.Context(), testnet.Wipe, name)
		must(t, err)
		_, err = m.net.Heal(t.Context(), name)
		must(t, err)
		s, err = vault.Open(t.Context(), m.home, "shop", m.opts)
		must(t, err)
		_, err = s.Charters.Change(t.Context(), kit.Entropy, charters.Change{Renew: true})
		must(t, err)
		liar, _ = s.Replica.Charter().Member(liar.Operator)
		s.Close()
	}
	reader, err := vault.Open(t.Context(), local.Home{Dir: m.home.Dir, Cache: t.TempDir()}, "shop", m.opts)
	must(t, err)
	defer reader.Close()
	m.meets(t, reader, liar, func(truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		heads := func(h *ledger.Heads) {
			for i := range h.Lanes {
				if h.Lanes[i].Lane == lane {
					h.Lanes[i].Height = 9
				}
			}
		}
		return staleMember{falseMember{Member: truth, key: key, heads: heads}, lane, link}
	})
	st, err := reader.Replica.Sync(t.Context())
	if head, _ := reader.Replica.History.Head(lane); err != nil || head.CID != r.Final.Link.CID || st.Freshness != ledger.FreshProven {
		t.Errorf("the head is at height %d, want 2; %+v, %v", head.Entry.Height, st, err)
	}
}
