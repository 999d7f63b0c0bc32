package ledgerrpc_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
)

// slowPlacer answers when it is told to.
type slowPlacer struct {
	*fake
	done chan struct{}
}

func (p slowPlacer) Placements(context.Context, ident.CID, []ident.CID) ([]ledgerrpc.Placement, error) {
	<-p.done
	return nil, nil
}

// subnets is a host that sees its peers in subnets.
type subnets struct {
	*pipenet.Host
	of func(peer ident.PublicKey) string
}

type streamFrom struct {
	rpc.Stream
	source string
}

func (s streamFrom) Source() string { return s.source }

func (h subnets) Handle(protocol string, f func(context.Context, rpc.Stream)) {
	h.Host.Handle(protocol, func(ctx context.Context, s rpc.Stream) { f(ctx, streamFrom{s, h.of(s.Remote())}) })
}

// The owner has to read the ledger before he can revoke a device. Slow questions from one subnet,
// under any number of keys, do not keep him waiting.
func TestSlowQuestionsOfOneSubnetBlockNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, net, owner := newFake(), pipenet.New(), key(2).Public()
		f.charters = []ident.Signed{object("1")}
		slow := slowPlacer{f, make(chan struct{})}
		host := subnets{net.Host(key(1).Public()), func(peer ident.PublicKey) string {
			if peer == owner {
				return "home"
			}
			return "elsewhere"
		}}
		defer host.Close()
		ledgerrpc.Serve(host, ledgerrpc.Config{Reader: f, Placer: slow, Admit: f.Admit})
		var askers sync.WaitGroup
		for i := range 8 {
			client := ledgerrpc.NewClient(net.Host(key(byte(10+i)).Public()), ledgerrpc.Limits{})
			defer client.Close()
			askers.Go(func() {
				if _, err := client.Member(key(1).Public(), ident.Signed{}).Placements(t.Context(), vault, []ident.CID{vault}); err != nil {
					t.Errorf("a question that had to wait: %v", err)
				}
			})
		}
		synctest.Wait()
		client := ledgerrpc.NewClient(net.Host(owner), ledgerrpc.Limits{})
		defer client.Close()
		if _, err := client.Member(key(1).Public(), ident.Signed{}).Charters(t.Context(), object("1").CID()); err != nil {
			t.Errorf("the owner cannot read the charters: %v", err)
		}
		close(slow.done)
		askers.Wait()
	})
}

// slowVoter writes one thing after another, as a database does, and needs a second for each.
type slowVoter struct {
	*fake
	database chan struct{}
}

func (v slowVoter) Certify(context.Context, ident.CID, []byte) (ident.Signed, error) {
	v.database <- struct{}{}
	defer func() { <-v.database }()
	<-time.After(time.Second)
	return object("ack"), nil
}

// A revocation has to be written too. It does not wait behind all that one subnet has sent.
func TestSlowWritesOfOneSubnetBlockNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, net, owner := newFake(), pipenet.New(), key(2).Public()
		host := subnets{net.Host(key(1).Public()), func(peer ident.PublicKey) string {
			if peer == owner {
				return "home"
			}
			return "elsewhere"
		}}
		defer host.Close()
		ledgerrpc.Serve(host, ledgerrpc.Config{Voter: slowVoter{f, make(chan struct{}, 1)}, Admit: f.Admit})
		certify := func(peer ident.PublicKey) error {
			client := ledgerrpc.NewClient(net.Host(peer), ledgerrpc.Limits{Answer: time.Hour})
			defer client.Close()
			_, err := client.Member(key(1).Public(), ident.Signed{}).Certify(t.Context(), vault, []byte{0xa0})
			return err
		}
		var askers sync.WaitGroup
		for i := range 100 {
			askers.Go(func() {
				if err := certify(key(byte(10 + i)).Public()); err != nil {
					t.Errorf("a request that had to wait: %v", err)
				}
			})
		}
		synctest.Wait()
		began := time.Now()
		if err := certify(owner); err != nil || time.Since(began) > 10*time.Second {
			t.Errorf("the owner has waited for %v: %v", time.Since(began), err)
		}
		askers.Wait()
	})
}
