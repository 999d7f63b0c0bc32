//go:build slow

package node_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/deadport"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/participants"
	"holdfast/node/policy"
	"holdfast/p2p"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/pass"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	tick, limit := time.NewTicker(50*time.Millisecond), time.After(4*time.Minute)
	defer tick.Stop()
	for !holds() {
		select {
		case <-tick.C:
		case <-limit:
			t.Fatalf("not in time: %s", what)
		}
	}
}

// shop is a machine with a node on loopback.
type shop struct {
	t               *testing.T
	name, home, dir string
	stop            func()
}

func newShop(t *testing.T, name string) *shop {
	root := t.TempDir()
	s := &shop{t: t, name: name, home: filepath.Join(root, "home"), dir: filepath.Join(root, "node")}
	config := nodeconfig.Config{Network: "test-street", Zone: name, Listen: []string{"/ip4/127.0.0.1/tcp/0"}, Capacity: 1 << 30, Admin: nodeconfig.DefaultAdmin}
	must(identity.Init(identity.InitConfig{Dir: s.dir, Config: config, Operator: must(ident.GenerateKey(rand.Reader)), OperatorName: name, Now: time.Now}))
	return s
}

func (s *shop) node() *participants.NewNode {
	keys := must(identity.ReadKeys(s.dir))
	return &participants.NewNode{Dir: s.dir, Key: keys.Node, Cert: keys.Signed, Save: s.bootstrap}
}

func (s *shop) bootstrap(addrs []string) error {
	config := must(nodeconfig.ReadConfig(s.dir))
	config.Bootstrap = addrs
	return nodeconfig.WriteConfig(s.dir, config)
}

func (s *shop) start() *shop {
	n := must(node.Open(s.t.Context(), s.dir, node.Options{}))
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := n.Run(ctx); err != nil {
			s.t.Error(err)
		}
	}()
	s.stop = func() { cancel(); <-done }
	s.t.Cleanup(s.stop)
	return s
}

func found(t *testing.T, name string) *shop {
	s := newShop(t, name)
	first := must(participants.Found(s.home, *s.node(), time.Now()))
	if again := must(participants.Found(s.home, *s.node(), time.Now())); again.ID != first.ID {
		t.Error("a repeated founding makes another network")
	}
	return s.start()
}

func (s *shop) invite(terms participants.Terms) invitation.Network {
	return must(must(invitation.Open([]byte(must(node.Invite(s.t.Context(), s.dir, terms)).Line))).Network())
}

// redeem repeats a join that a loaded machine has let time out.
func redeem(t *testing.T, home string, inv invitation.Network, n *participants.NewNode) (err error) {
	eventually(t, "an answer of the inviter", func() bool {
		_, err = participants.Redeem(t.Context(), home, inv, n)
		return !errors.Is(err, participants.ErrUnreachable) && !errors.Is(err, participants.ErrUnfinished)
	})
	return err
}

func (s *shop) admit(name string) *shop {
	other := newShop(s.t, name)
	if err := redeem(s.t, other.home, s.invite(participants.Terms{Name: name}), other.node()); err != nil {
		s.t.Fatal(err)
	}
	return other.start()
}

func (s *shop) sees(name string, want network.State) {
	s.t.Helper()
	eventually(s.t, s.name+" sees "+name+" as "+string(want), func() bool {
		v, err := node.ViewNetwork(s.t.Context(), s.dir, false)
		if err != nil {
			return false
		}
		p, _ := v.List.Find(name)
		return p.State == want
	})
}

func (s *shop) addrs() (addrs []string) {
	eventually(s.t, "the status of "+s.name, func() bool {
		status, err := node.Ask(s.t.Context(), s.dir)
		addrs = status.Addrs
		return err == nil
	})
	return addrs
}

func (s *shop) vote(name string, remove bool) network.Participant {
	s.t.Helper()
	_, p, err := node.VoteRemoval(s.t.Context(), s.dir, name, remove)
	if err != nil {
		s.t.Fatal(err)
	}
	return p
}

func TestNetworkOutlivesItsFounder(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	bakery := found(t, "bakery")
	books := bakery.admit("books")
	cafe := books.admit("cafe")
	bakery.sees("cafe", network.Current)
	owner := must(pass.Open(bakery.home))
	refresh := func(more ...string) bool {
		h, err := owner.Connect(t.Context(), more...)
		if err != nil {
			return false
		}
		defer h.Close()
		_, err = owner.Refresh(t.Context(), h)
		return err == nil
	}
	eventually(t, "the owner meets all nodes", func() bool { return refresh(bakery.addrs()...) && len(owner.Bootstrap()) >= 3 })
	bakery.stop()

	deli := cafe.admit("deli")
	books.sees("deli", network.Current)
	books.vote("bakery", true)
	if p := cafe.vote("bakery", true); p.State != network.Current {
		t.Fatal("two of four operators have removed one")
	}
	deli.vote("bakery", true)
	for _, s := range []*shop{books, cafe, deli} {
		s.sees("bakery", network.Removed)
	}
	owner = must(pass.Open(bakery.home))
	eventually(t, "the owner learns of the removal", func() bool { return refresh() && len(owner.List.Operators()) == 3 && len(owner.List.Removals()) == 1 })

	if err := policy.Drain(deli.dir, time.Now()); err != nil {
		t.Fatal(err)
	}
	books.sees("deli", network.Departed)
	eventually(t, "three reports, one of a node that leaves", func() bool {
		v, _ := node.ViewNetwork(t.Context(), deli.dir, true)
		return len(v.Reports) == 3 && v.Reports[0].About.Offered == 1<<30 && v.Reports[2].About.Leaving
	})
	if err := policy.CancelDrain(deli.dir); err != nil {
		t.Fatal(err)
	}
	books.sees("deli", network.Current)

	cafe.stop()
	for _, name := range []string{"list", "list.copy"} {
		if err := errors.Join(os.WriteFile(filepath.Join(cafe.dir, participants.Folder, name), nil, 0o600), cafe.bootstrap(books.addrs())); err != nil {
			t.Fatal(err)
		}
	}
	cafe.start().sees("bakery", network.Removed)
}

func TestRefusedJoinLeavesNothing(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	bakery, rival := found(t, "bakery"), found(t, "rival")
	used := bakery.invite(participants.Terms{Name: "florist", Merchant: true, Quota: 1 << 20})
	florist := filepath.Join(t.TempDir(), "home")
	for range 2 {
		if err := redeem(t, florist, used, nil); err != nil {
			t.Fatal(err)
		}
	}
	if err := redeem(t, florist, bakery.invite(participants.Terms{Name: "florist", Merchant: true, Quota: 2 << 20}), nil); err != nil {
		t.Fatal(err)
	}
	if p, err := must(pass.Open(florist)).List.Find("florist"); err != nil || p.Quota != 2<<20 {
		t.Errorf("after a second invitation: %+v, %v", p, err)
	}
	if err := redeem(t, florist, rival.invite(participants.Terms{Name: "florist", Merchant: true}), nil); !errors.Is(err, participants.ErrOtherNetwork) {
		t.Errorf("a second network: %v", err)
	}
	if inv := must(node.Invite(t.Context(), bakery.dir, participants.Terms{Name: "Florist"})); len(inv.SameName) != 1 {
		t.Errorf("participants of that name: %v", inv.SameName)
	}

	root := t.TempDir()
	home, key := filepath.Join(root, "a", "home"), must(ident.GenerateKey(rand.Reader))
	cert := must(ledger.SignNodeCertificate(must(ident.GenerateKey(rand.Reader)), ledger.NodeCertificate{
		Network: "test-street", Name: "books", Node: key.Public(), Vote: used.Inviter, Issued: 1, Expires: 2,
	}))
	n := &participants.NewNode{Dir: filepath.Join(root, "node"), Key: key, Cert: cert}
	good := bakery.invite(participants.Terms{Name: "books"})
	unknown, foreign, dead := good, good, good
	unknown.Secret[0]++
	foreign.Tag[0]++
	dead.Addrs = []string{fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", deadport.New(t).Port())}
	_, unreachable := participants.Redeem(t.Context(), home, dead, n)
	for _, c := range []struct{ got, want error }{
		{redeem(t, home, used, nil), invitation.ErrUsed},
		{redeem(t, home, unknown, n), invitation.ErrUnknown},
		{redeem(t, home, foreign, n), invitation.ErrUnknown},
		{redeem(t, home, good, nil), invitation.ErrOther},
		{redeem(t, home, bakery.invite(participants.Terms{Name: "cafe"}), n), invitation.ErrOther},
		{unreachable, participants.ErrUnreachable},
	} {
		if !errors.Is(c.got, c.want) {
			t.Errorf("got %v, want %v", c.got, c.want)
		}
	}
	n.Save = func([]string) error { return os.ErrPermission }
	if _, err := participants.Found(home, *n, time.Now()); !errors.Is(err, os.ErrPermission) {
		t.Errorf("a founding that cannot be saved: %v", err)
	}
	if left := must(os.ReadDir(root)); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
	eventually(t, "a join that cannot be saved", func() bool {
		_, err := participants.Redeem(t.Context(), home, good, n)
		return errors.Is(err, participants.ErrUnfinished) && errors.Is(err, os.ErrPermission)
	})
	n.Save = nil
	if err := redeem(t, home, good, n); err != nil || !participants.Closed(n.Dir) {
		t.Errorf("the repeated join: %v", err)
	}
}

func TestStrangersNodeIsRefused(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	bakery, stranger := found(t, "bakery"), newShop(t, "stranger")
	keys := must(identity.ReadKeys(stranger.dir))
	h := must(p2p.New(t.Context(), p2p.Config{Key: keys.Node, Certificate: keys.Signed, Network: "test-street", Listen: []string{"/ip4/127.0.0.1/tcp/0"}}))
	defer h.Close()
	inviter := must(identity.ReadKeys(bakery.dir)).Cert.Node
	err := h.Learn(inviter, bakery.addrs())
	eventually(t, "an answer to the hello", func() bool {
		_, err = h.Greet(t.Context(), inviter)
		return !errors.Is(err, p2p.ErrUnreachable)
	})
	if !errors.Is(err, p2p.ErrRefused) || !strings.Contains(err.Error(), "invitation") {
		t.Errorf("hello: %v", err)
	}
}
