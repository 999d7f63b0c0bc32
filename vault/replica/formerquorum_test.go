//go:build slow

package replica

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/vault/local"
)

// oneLane is a member that hands out the links of one lane.
type oneLane struct {
	ledgerrpc.Reader
	links []ledger.Link
}

func (l oneLane) Links(_ context.Context, _ ident.CID, _ ident.PublicKey, from int64, limit int) (page [][]byte, err error) {
	limit = min(limit, pastPage-1) // as with large certificates
	for _, link := range l.links[min(int(from)-1, len(l.links)):min(int(from)-1+limit, len(l.links))] {
		link.Body = nil
		p, err := link.Encode()
		if err != nil {
			return nil, err
		}
		page = append(page, p)
	}
	return page, nil
}

// renewed is a vault of four members whose device made snapshots under the first of two charters.
type renewed struct {
	*cachedLane
	former ledgertest.Vault
	steps  []ledgertest.Step
	links  []ledger.Link
	change ledger.Link
}

func newRenewed(t *testing.T, snapshots int) renewed {
	v, reader := ledgertest.NewVault("renewed", 4), ledgertest.Key("reader")
	r := renewed{cachedLane: &cachedLane{t: t, vault: v, lane: v.Lane(ledgertest.Key("device")), home: local.Home{Dir: t.TempDir(), Cache: t.TempDir()}}, former: *v}
	r.profile = local.Profile{Name: "shop", Vault: v.ID(), Charter: v.Signed, Grant: v.Grant(reader, ledger.Full), Device: reader}
	for i := range snapshots {
		step := r.lane.Snapshot(fmt.Sprint(i), 1)
		r.steps, r.links = append(r.steps, step), append(r.links, v.Link(step))
		r.lane.Advance(step)
	}
	r.change = v.Succeed(v.OwnerLane(), v.Next(nil), false, r.lane)
	return r
}

// pull has a new machine fetch the lane. The first member shows false links.
func (r renewed) pull(t *testing.T, shown []ledger.Link) (*Replica, poll.Standing) {
	s, answers := r.connect(t, shown)
	st, err := s.Pull(t.Context(), answers)
	if err != nil {
		t.Fatal(err)
	}
	return s, st
}

// connect returns a new machine, and the members' heads.
func (r renewed) connect(t *testing.T, shown []ledger.Link) (*Replica, []poll.Answer[ledger.Heads]) {
	s := r.open()
	t.Cleanup(func() { r.close(s) })
	chain, err := s.chain.Append(r.change)
	if err != nil {
		t.Fatal(err)
	}
	s.chain, s.charter = chain, chain.Current()
	inside := pipenet.New()
	var answers []poll.Answer[ledger.Heads]
	for _, m := range s.charter.Members {
		at := inside.Host(m.Node)
		t.Cleanup(at.Close)
		ledgerrpc.Serve(at, ledgerrpc.Config{Reader: oneLane{links: shown}, Admit: func(context.Context, ledgerrpc.Request) error { return nil }})
		head := ledger.LaneHead{Lane: r.lane.Key.Public(), Height: r.lane.Height, Entry: r.lane.Head}
		answers = append(answers, poll.Answer[ledger.Heads]{Member: m, Value: ledger.Heads{Lanes: []ledger.LaneHead{head}}})
		shown = r.links
	}
	s.LedgerClient.Close()
	s.LedgerClient = ledgerrpc.NewClient(inside.Host(s.Device()), ledgerrpc.Limits{})
	return s, answers
}

// With a stolen device, a former quorum can certify other entries below a start. A liar hands them to a
// recovered machine first.
func TestFalsePastHidesNoSnapshot(t *testing.T) {
	for _, c := range []struct{ height, genuine, forged int }{{4, 0, 3}, {4, 2, 1}, {pastPage + 3, 1, 2}} {
		r := newRenewed(t, c.height)
		thief, shown := r.former.Lane(r.lane.Key), slices.Clone(r.links[:c.genuine])
		for _, step := range r.steps[:c.genuine] {
			thief.Advance(step)
		}
		for i := range c.forged {
			step := thief.Snapshot(fmt.Sprint("false ", i), 1)
			shown = append(shown, r.former.Link(step))
			thief.Advance(step)
		}
		s, st := r.pull(t, shown)
		if head, _ := s.History.Head(r.lane.Key.Public()); head.CID != r.lane.Head || st.Answers < 3 {
			t.Errorf("%+v: height %d, and %v are not counted", c, head.Entry.Height, st.Unproved)
		}
	}
}

// A machine last saw a lane below its start. A liar shows it a rival of that entry, at the same attempt.
func TestFalseRivalStopsNoMachine(t *testing.T) {
	r := newRenewed(t, 3)
	thief := r.former.Lane(r.lane.Key)
	rival := thief.Snapshot("false", 1)
	s, answers := r.connect(t, []ledger.Link{r.former.Link(rival)})
	seen, err := r.links[0].Encode()
	if err == nil {
		err = s.takeIn(t.Context(), seen, &s.charter.Members[1])
	}
	if err != nil {
		t.Fatal(err)
	}
	answers[0].Value.Lanes = []ledger.LaneHead{{Lane: r.lane.Key.Public(), Height: 1, Entry: rival.Entry.CID()}}
	if err = s.follow(t.Context(), answers); err == nil { // as in Sync
		_, err = s.Pull(t.Context(), answers)
	}
	if head, _ := s.History.Head(r.lane.Key.Public()); err != nil || head.CID != r.lane.Head {
		t.Errorf("height %d: %v", head.Entry.Height, err)
	}
}

// Snapshots are restored and forgotten by their times.
func TestFormerQuorumDatesNothingForANewMachine(t *testing.T) {
	for _, off := range []time.Duration{-1000 * time.Hour, 1000 * time.Hour} {
		r := newRenewed(t, 3)
		shown := slices.Clone(r.links)
		for i, step := range r.steps {
			var votes []ident.Signed
			for _, m := range r.former.Members {
				votes = append(votes, m.VoteFor(step, ledgertest.Start().Add(off)))
			}
			var err error
			if shown[i].Cert, err = ledger.NewCertificate(votes, r.former.Charter); err != nil {
				t.Fatal(err)
			}
		}
		s, _ := r.pull(t, shown)
		links := slices.Clone(s.History.Lanes[r.lane.Key.Public()])
		if len(links) != 3 || links[2].Time.IsZero() {
			t.Fatalf("%d links, or a head without a time", len(links))
		}
		for _, l := range links {
			if err := s.ProveTime(t.Context(), &l); err != nil || l.Time.Sub(ledgertest.Start()).Abs() > time.Minute {
				t.Errorf("snapshot %d is dated %v: %v", l.Entry.Height, l.Time, err)
			}
		}
	}
}
