//go:build slow

package backuprun

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/sessiontest"
)

// ownerRivals certifies rivals at the next height of the owner's lane, and gives the members the first.
func (o *ownerMachine) ownerRivals(s *vault.Session, n int64) (h hoard, lastCert []byte) {
	return o.rivalsOf(s, n, func(attempt int64) (ledger.Kind, []byte, error) {
		body, err := ledger.RevokeBody{Device: ledgertest.Key(fmt.Sprint("rival ", attempt)).Public()}.Encode()
		return ledger.KindRevoke, body, err
	})
}

// rivalsOf is ownerRivals with the entry of each attempt given.
func (o *ownerMachine) rivalsOf(s *vault.Session, n int64, entry func(attempt int64) (ledger.Kind, []byte, error)) (h hoard, lastCert []byte) {
	t, key := o.t, o.kit.Entropy.OwnerKey()
	for attempt := int64(1); attempt <= n; attempt++ {
		kind, body, err := entry(attempt)
		must(t, err)
		signed, err := s.Replica.Sign(key, ledger.Entry{Kind: kind}, body)
		must(t, err)
		e, err := ledger.VerifyEntry(signed)
		must(t, err)
		at := sessiontest.PlaceOf(s, e, attempt)
		lastCert = sessiontest.Certificate(t, s, key, ledger.Proposal{Place: at, Entry: e.CID(), Reports: promise(t, s, key, at)}, ledger.Link{Entry: signed, Body: body})
		link, err := ledger.Link{Entry: signed, Cert: lastCert}.Encode()
		must(t, err)
		h = append(h, rival{link: link, body: body})
	}
	for _, m := range s.Replica.Charter().Members {
		must(t, s.Replica.Member(m).Adopt(t.Context(), s.Replica.Vault(), h[0].link, h[0].body))
	}
	return h, lastCert
}

// reportsRival is a liar that shows a certificate in its reports only.
type reportsRival struct {
	hidesEntry
	height int64
}

func (r reportsRival) Report(ctx context.Context, vault ident.CID, attempt ident.Signed) (ident.Signed, error) {
	if a, _ := ledger.VerifyAttempt(attempt); a.Height == r.height {
		return r.hidesEntry.Report(ctx, vault, attempt)
	}
	return r.Member.Report(ctx, vault, attempt)
}

func (r reportsRival) Entry(ctx context.Context, vault, entry ident.CID) ([]byte, error) {
	return r.Member.Entry(ctx, vault, entry)
}

// outbidEarly is a true member that gets the next rival just before each proposal.
type outbidEarly struct{ outbid }

func (o outbidEarly) Propose(ctx context.Context, vault ident.CID, proposal, entry ident.Signed, body []byte) (ident.Signed, error) {
	r := o.hoard.at(o.given.Add(1))
	_ = o.Adopt(ctx, vault, r.link, r.body) // the height may be decided
	return o.Member.Propose(ctx, vault, proposal, entry, body)
}

// A thief of the words has once collected certificates of rivals in the owner's lane. A liar hands them
// out, so that no entry of the owner would ever follow the head.
func TestRivalsInTheOwnersLaneBlockNothing(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for _, way := range []string{"report", "proposal", "freeze"} {
		t.Run(way, func(t *testing.T) {
			if way != "proposal" {
				effort.Slow(t)
			}
			o := newOwnerMachine(t, 4)
			o.joinAs(t, o.kit.Entropy, "stolen", ledger.Append)
			s := o.begin(t)
			h, cert := o.ownerRivals(s, 7)
			height := s.Replica.History.Height(s.Replica.Charter().Owner) + 1
			s.Close()
			s = o.open()
			defer s.Close()
			members := s.Replica.Charter().Members
			o.meetsAll(t, s, members, func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
				given := outbid{truth, h, new(atomic.Int64)}
				switch {
				case way == "proposal":
					return outbidEarly{given}
				case way == "freeze":
					return given
				case i == 0:
					return reportsRival{hidesEntry{truth, key, members[0].Operator, cert, nil}, height}
				case i == 1: // the liar is faster
					return reportsLate{truth, t.Context()}
				}
				return truth
			})
			var err error
			if way == "freeze" {
				_, err = s.Charters.Change(t.Context(), o.kit.Entropy, charters.Change{Thaw: true})
			} else {
				_, err = s.Registry.RevokeDevice(t.Context(), o.kit.Entropy, "stolen")
			}
			must(t, err)
		})
	}
}

// The head revokes a device, and the liar reports a rival that enrols it. The lane is bound to that rival.
func TestRivalEnrolmentBlocksNoRevocation(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	o := newOwnerMachine(t, 4)
	o.joinAs(t, o.kit.Entropy, "stolen", ledger.Append)
	s := o.begin(t)
	g := s.Replica.History.Grants[s.Replica.Device()]
	g.Device, g.Name = ledgertest.Key("rival").Public(), "rival"
	grant, err := ledger.SignGrant(o.kit.Entropy.OwnerKey(), g)
	must(t, err)
	_, cert := o.rivalsOf(s, 3, func(attempt int64) (ledger.Kind, []byte, error) {
		if attempt == 1 {
			body, err := ledger.RevokeBody{Device: g.Device}.Encode()
			return ledger.KindRevoke, body, err
		}
		body, err := ledger.EnrolBody{Grant: grant}.Encode()
		return ledger.KindEnrol, body, err
	})
	height := s.Replica.History.Height(s.Replica.Charter().Owner) + 1
	s.Close()
	s = o.open()
	defer s.Close()
	members := s.Replica.Charter().Members
	o.meetsAll(t, s, members[:2], func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
		if i == 0 {
			return reportsRival{hidesEntry{truth, key, members[0].Operator, cert, nil}, height}
		}
		return reportsLate{truth, t.Context()} // the liar is faster
	})
	_, err = s.Registry.RevokeDevice(t.Context(), o.kit.Entropy, "stolen")
	must(t, err)
}

// The same in a device's lane: the run that meets the rival fails, and the next one must not.
func TestReportedRivalBlocksNoBackup(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	members := s.Replica.Charter().Members
	var h hoard
	for attempt := int64(1); attempt <= 3; attempt++ {
		signed, body := m.secondEntry(t, s, fmt.Sprint(attempt))
		h = append(h, rival{link: certifiedLater(t, s, members, attempt, signed, body), body: body})
	}
	for _, member := range members {
		must(t, s.Replica.Member(member).Adopt(t.Context(), s.Replica.Vault(), h[0].link, h[0].body))
	}
	hidden, err := ledger.ParseLink(h[2].link)
	must(t, err)
	must(t, s.Replica.DropDraft(s.Replica.Device()))
	s.Close()
	run := func() error {
		s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
		must(t, err)
		defer s.Close()
		m.meetsAll(t, s, members[:2], func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
			if i == 0 {
				return reportsRival{hidesEntry{truth, key, members[0].Operator, hidden.Cert, nil}, 1}
			}
			return reportsLate{truth, t.Context()}
		})
		if _, err = s.Begin(t.Context()); err == nil {
			_, err = Run(t.Context(), s, Backup{Name: "g", Stream: strings.NewReader("more"), Program: "test"})
		}
		return err
	}
	if run() != nil {
		must(t, run())
	}
}

// outbidAtReport is a true member that gets the next rival just before each report.
type outbidAtReport struct{ outbid }

func (o outbidAtReport) Report(ctx context.Context, vault ident.CID, attempt ident.Signed) (ident.Signed, error) {
	r := o.hoard.at(o.given.Add(1))
	_ = o.Adopt(ctx, vault, r.link, r.body) // the height may be decided
	return o.Member.Report(ctx, vault, attempt)
}

// The same in a rescue, whose voters must reaffirm the rival that their reports show.
func TestRivalsInTheOwnersLaneBlockNoRescue(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"report", "proposal", "freeze"} {
		t.Run(way, func(t *testing.T) {
			effort.Slow(t)
			o := newOwnerMachine(t, 4)
			s := o.begin(t)
			h, _ := o.ownerRivals(s, 14)
			members := s.Replica.Charter().Members
			s.Close()
			o.loseVotes(2)
			s = o.open()
			if _, err := s.Charters.Change(t.Context(), o.kit.Entropy, charters.Change{Renew: true}); !errors.Is(err, charters.ErrWaits) {
				t.Fatal(err)
			}
			o.meetsWith(t, s, members, func(_ int, truth *ledgerrpc.Member) everythingOf {
				given := outbid{truth, h, new(atomic.Int64)}
				switch way {
				case "report":
					return outbidAtReport{given}
				case "proposal":
					return outbidEarly{given}
				}
				return given
			})
			_, err := s.Charters.Change(t.Context(), o.kit.Entropy, charters.Change{Renew: true})
			s.Close()
			must(t, err)
			storeText(t, o.begin(t), Backup{Name: "after"}, 1)
		})
	}
}
