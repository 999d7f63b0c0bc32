//go:build slow

package participants

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/network"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/networkrpc"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func keyOf(name string) ident.PrivateKey {
	return ident.NewPrivateKey(ident.SumRaw([]byte(name)).Hash())
}

func certOf(operator, node string) ident.Signed {
	return must(ledger.SignNodeCertificate(keyOf(operator), ledger.NodeCertificate{
		Network: "street", Name: operator, Node: keyOf(node).Public(), Vote: keyOf("vote").Public(), Issued: 1, Expires: 2,
	}))
}

type bench struct {
	*Keeper
	now time.Time
}

func newBench(t *testing.T) *bench {
	b, dir := &bench{now: time.Unix(1_800_000_000, 0)}, t.TempDir()
	if err := Install(dir, must(network.Found(keyOf("node"), certOf("bakery", "node"), keyOf("pass").Public(), b.now))); err != nil {
		t.Fatal(err)
	}
	b.Keeper = Open(Config{
		Dir: dir, Speaker: network.Speaker{Operator: keyOf("bakery").Public(), Node: keyOf("node")},
		Now: func() time.Time { return b.now }, Log: slog.New(slog.DiscardHandler),
	})
	return b
}

func (b *bench) restart() { b.Keeper = Open(b.config) }

func (b *bench) secret(name string) invitation.Secret {
	return must(b.invite(Terms{Name: name}, []string{"/ip4/127.0.0.1/tcp/1"})).Secret
}

func (b *bench) want(t *testing.T, want error, secret invitation.Secret, operator, node string) {
	t.Helper()
	request := must(network.SignOperatorRequest(b.List().ID(), keyOf(node), certOf(operator, node), keyOf("pass").Public()))
	if err := b.commit(func(s state) (state, error) { return b.redeem(s, secret, request) }); !errors.Is(err, want) {
		t.Errorf("%s with node %s: %v, want %v", operator, node, err, want)
	}
}

func TestInvitationAdmitsOnce(t *testing.T) {
	b := newBench(t)
	books, late, left := b.secret("books"), b.secret("late"), b.secret("left")
	b.restart()
	b.want(t, invitation.ErrUnknown, invitation.Secret{1}, "books", "1")
	b.want(t, invitation.ErrOther, books, "cafe", "1")
	b.want(t, nil, books, "books", "1")
	b.restart()
	b.want(t, invitation.ErrUsed, books, "books", "2")
	b.want(t, invitation.ErrUsed, books, "cafe", "1")
	if err := b.SetLeaving(true); err != nil {
		t.Fatal(err)
	}
	b.want(t, invitation.ErrInviter, left, "left", "3")
	b.now = b.now.Add(DefaultLife + time.Minute)
	b.want(t, invitation.ErrExpired, late, "late", "4")
	b.want(t, nil, books, "books", "1")
	if n := len(b.List().Participants()); n != 2 {
		t.Errorf("%d participants", n)
	}
	if bytes.Contains(must(os.ReadFile(copies(b.config.Dir)[0])), books[:]) {
		t.Error("the secret is on disk")
	}
}

func TestWithdrawnInvitationsAdmitNoOne(t *testing.T) {
	b := newBench(t)
	used, first, second, other := b.secret("books"), b.secret("books"), b.secret("books"), b.secret("cafe")
	b.want(t, nil, used, "books", "books node")
	if count, err := b.Withdraw(" books"); count != 2 || err != nil {
		t.Fatalf("withdrew %d invitations, and not the two unused ones: %v", count, err)
	}
	b.restart()
	b.want(t, invitation.ErrUnknown, first, "books", "second node")
	b.want(t, invitation.ErrUnknown, second, "books", "second node")
	b.want(t, nil, used, "books", "books node")
	if _, err := b.Withdraw("books"); !errors.Is(err, ErrNotInvited) {
		t.Errorf("withdrawing a used invitation: %v", err)
	}
	b.want(t, nil, other, "cafe", "cafe node")
}

func TestOneCopyIsEnough(t *testing.T) {
	for name, harm := range map[string]func(now, before []byte) []byte{
		"flipped":  func(p, _ []byte) []byte { p[len(p)/2] ^= 1; return p },
		"cut":      func(p, _ []byte) []byte { return p[:5] },
		"outdated": func(_, before []byte) []byte { return before }, // as after kill -9 between the two writes
	} {
		for i := range 2 {
			b := newBench(t)
			secret, paths := b.secret("books"), copies(b.config.Dir)
			before := must(os.ReadFile(paths[i]))
			b.want(t, nil, secret, "books", "1")
			if err := os.WriteFile(paths[i], harm(must(os.ReadFile(paths[i])), before), 0o600); err != nil {
				t.Fatal(err)
			}
			b.restart()
			b.want(t, invitation.ErrUsed, secret, "books", "2")
			if _, _, whole := load(b.config.Dir); !whole || b.Err() != nil || len(b.List().Operators()) != 2 {
				t.Errorf("copy %d %s: whole %v, %v", i, name, whole, b.Err())
			}
		}
	}
}

func TestUnwritableDiskAcknowledgesNothing(t *testing.T) {
	b := newBench(t)
	secret, second := b.secret("books"), copies(b.config.Dir)[1]
	if err := errors.Join(os.Remove(second), os.MkdirAll(second+"/taken", 0o700)); err != nil {
		t.Fatal(err)
	}
	b.want(t, networkrpc.ErrStorage, secret, "books", "1")
	elsewhere := must(b.List().Admit(b.config.Speaker, must(network.SignMerchantRequest(b.List().ID(), keyOf("m"), "m")), 1, b.now))
	if err := b.Add(elsewhere.Records()); err != nil || b.List().Digest() != elsewhere.Digest() || b.Err() == nil {
		t.Errorf("records of others: %v; the keeper says %v", err, b.Err())
	}
	if err := os.RemoveAll(second); err != nil {
		t.Fatal(err)
	}
	b.want(t, nil, secret, "books", "2")
	if b.restart(); len(b.List().Participants()) != 3 {
		t.Errorf("participants: %v", b.List().Participants())
	}
}
