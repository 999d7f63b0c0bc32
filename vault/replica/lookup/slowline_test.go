//go:build slow

package lookup

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
)

const successionSize = 1 << 20

// teller is a member that shows charters.
type teller struct {
	ledgerrpc.Reader
	ledgerrpc.Successor
	first ident.Signed
	links [][]byte
	after time.Duration
	stale bool // it shows the first succession whatever is asked for
}

func (t teller) Charters(context.Context, ident.CID) ([]ident.Signed, error) {
	return []ident.Signed{t.first}, nil
}

func (t teller) Successions(_ context.Context, _ ident.CID, from int64) ([][]byte, error) {
	time.Sleep(t.after)
	if t.stale {
		return t.links, nil
	}
	return t.links[min(int(from)-2, len(t.links)):], nil
}

// slowLine carries so many bytes in a second for all streams together, and fewer for those of one node.
type slowLine struct {
	rpc.Opener
	rate    int
	dripper ident.PublicKey
	busy    chan struct{}
}

type slowStream struct {
	rpc.Stream
	line *slowLine
}

func (l *slowLine) Open(ctx context.Context, node ident.PublicKey, protocol string) (rpc.Stream, error) {
	s, err := l.Opener.Open(ctx, node, protocol)
	return slowStream{s, l}, err
}

func (s slowStream) Read(p []byte) (int, error) {
	n, err := s.Stream.Read(p[:min(len(p), 8<<10)])
	s.line.busy <- struct{}{}
	time.Sleep(time.Duration(n) * time.Second / time.Duration(s.line.rate))
	<-s.line.busy
	if s.Remote() == s.line.dripper && n > 4<<10 {
		time.Sleep(time.Second) // just fast enough for rpc
	}
	return n, err
}

// largeSuccessions returns a member of a vault with three of them.
func largeSuccessions(t *testing.T) (*ledgertest.Vault, teller) {
	t.Helper()
	v := ledgertest.NewVault("large", 4)
	member, owner := teller{first: v.Signed, after: time.Second}, v.OwnerLane()
	for range 3 {
		next := v.Next(func(c *ledger.Charter) { c.Trash++ })
		body, err := wire.Encode(struct {
			ledger.CharterBody
			Padding []byte `cbor:"padding"`
		}{ledger.CharterBody{V: 1, Charter: next, Freezes: v.Freezes(owner)}, make([]byte, successionSize)})
		if err != nil {
			t.Fatal(err)
		}
		s := owner.Sign(owner.Draft(ledger.KindCharter, body), body)
		link, err := v.Final(s).Encode()
		if err != nil {
			t.Fatal(err)
		}
		owner.Advance(s)
		v.GoOver(next)
		member.links = append(member.links, link)
	}
	return v, member
}

// finderOn returns a finder behind a line, and the nodes of the tellers.
func finderOn(t *testing.T, line slowLine, v *ledgertest.Vault, tellers ...teller) (f Finder, nodes []p2p.Node) {
	t.Helper()
	inside := pipenet.New()
	for i, m := range tellers {
		at := inside.Host(v.Charter.Members[i].Node)
		t.Cleanup(at.Close)
		ledgerrpc.Serve(at, ledgerrpc.Config{Reader: m, Successor: m, Admit: func(context.Context, ledgerrpc.Request) error { return nil }})
		nodes = append(nodes, p2p.Node{Certificate: ledger.NodeCertificate{Node: at.Key()}})
	}
	line.Opener, line.busy = inside.Host(ident.PublicKey{9}), make(chan struct{}, 1)
	f.Client = ledgerrpc.NewClient(&line, ledgerrpc.Limits{})
	t.Cleanup(f.Client.Close)
	return f, nodes
}

// Whoever has the words can make successions large. They arrive all the same, in about the time that one copy takes.
func TestLargeSuccessionsOnASlowLine(t *testing.T) {
	v, m := largeSuccessions(t)
	for rate, most := range map[int]time.Duration{64 << 10: time.Minute, 12 << 10: 10 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			f, nodes := finderOn(t, slowLine{rate: rate}, v, m, m, m, m)
			begun := time.Now()
			chain, err := f.Chain(t.Context(), v.ID(), nodes)
			if took := time.Since(begun); err != nil || chain.Len() != 4 || took > most {
				t.Errorf("at %d bytes in a second: %d charters after %s, %v", rate, chain.Len(), took, err)
			}
		})
	}
}

// A charter that is proved and does not arrive is reported.
func TestMissingCharterIsReported(t *testing.T) {
	v := ledgertest.NewVault("missing", 4)
	m, id := teller{first: v.Signed, stale: true}, v.ID()
	link := v.Succeed(v.OwnerLane(), v.Next(func(c *ledger.Charter) { c.Trash++ }), false)
	for _, body := range [][]byte{link.Body, nil} {
		link.Body = body
		p, err := link.Encode()
		if err != nil {
			t.Fatal(err)
		}
		m.links = [][]byte{p}
		f, nodes := finderOn(t, slowLine{rate: 1 << 30}, v, m)
		if _, outdated, err := f.Newest(t.Context(), id, nodes); err != nil || outdated != (body == nil) {
			t.Errorf("with a body of %d bytes: outdated: %v, %v", len(body), outdated, err)
		}
	}
}

// One that answers first and then drips has one turn, and none without the proof of a successor.
func TestDrippingLiarHoldsNobodyLong(t *testing.T) {
	v, m := largeSuccessions(t)
	synctest.Test(t, func(t *testing.T) {
		liar := m
		liar.after, liar.stale = 0, true
		f, nodes := finderOn(t, slowLine{rate: 1 << 20, dripper: v.Charter.Members[0].Node}, v, liar, m, m, m)
		begun := time.Now()
		chain, err := f.Chain(t.Context(), v.ID(), nodes)
		if took := time.Since(begun); err != nil || chain.Len() != 4 || took < time.Minute || took > 70*time.Second {
			t.Fatalf("%d charters after %s, %v", chain.Len(), took, err)
		}
		begun = time.Now()
		if _, err := Follower(f.Client, Keys(nodes), poll.AskLimit).Follow(t.Context(), chain); err != nil || time.Since(begun) > poll.AskLimit {
			t.Errorf("with the newest charter: after %s, %v", time.Since(begun), err)
		}
	})
}

// What has arrived of a page is kept when the run is interrupted.
func TestInterruptedPageIsKept(t *testing.T) {
	v, m := largeSuccessions(t)
	synctest.Test(t, func(t *testing.T) {
		f, nodes := finderOn(t, slowLine{rate: 64 << 10}, v, m)
		kept, err := ledger.NewChain(m.first)
		if err != nil {
			t.Fatal(err)
		}
		follower := Follower(f.Client, Keys(nodes), poll.AskLimit)
		follower.Keep = func(c ledger.Chain) error { kept = c; return nil }
		for want := 2; want <= 4; want++ {
			ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
			_, err := follower.Follow(ctx, kept)
			cancel()
			if err != nil || kept.Len() != want {
				t.Fatalf("%d charters, want %d: %v", kept.Len(), want, err)
			}
		}
	})
}

// A holder looks for charters only while a peer waits. Who always answers first does not get each of these looks.
func TestQuickLiarUsesUpNoShortLooks(t *testing.T) {
	v, m := largeSuccessions(t)
	synctest.Test(t, func(t *testing.T) {
		liar := m
		liar.after, m.after = 0, 200*time.Millisecond
		f, nodes := finderOn(t, slowLine{rate: 1 << 20, dripper: v.Charter.Members[0].Node}, v, liar, m, m, m)
		chain, err := ledger.NewChain(m.first)
		for try := 0; try < 20 && err == nil && chain.Len() == 1; try++ {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			chain, err = Follower(f.Client, Keys(nodes), poll.AskLimit).Follow(ctx, chain)
			cancel()
		}
		if err != nil || chain.Len() == 1 {
			t.Errorf("%d charters, %v", chain.Len(), err)
		}
		time.Sleep(time.Second) // the tellers' last answers
	})
}
