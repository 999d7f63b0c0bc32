//go:build slow

package mailbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
)

var start = time.Unix(1_800_000_000, 0)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func keyOf(n int) ident.PrivateKey { return ident.NewPrivateKey([32]byte{1, byte(n), byte(n >> 8)}) }

func letter(slot int, text string) ident.Signed {
	return must(Sign(keyOf(slot), []byte(text), start.Add(time.Hour)))
}

func open(dir string, now *time.Time) *Store {
	return must(Open(dir, func() time.Time { return *now }, func() error { return nil }))
}

func want(t *testing.T, what string, err, wanted error) {
	t.Helper()
	if !errors.Is(err, wanted) {
		t.Errorf("%s: got %v, want %v", what, err, wanted)
	}
}

func TestLettersSurviveARestartAndExpire(t *testing.T) {
	dir, now := filepath.Join(t.TempDir(), Folder), start
	s := open(dir, &now)
	for _, text := range []string{"a", "b", "a", "damaged"} {
		want(t, text, s.Put(letter(1, text), "here"), nil)
	}
	want(t, "damage", os.WriteFile(s.path(letter(1, "damaged").CID()), []byte("x"), 0o600), nil)
	if s = open(dir, &now); len(s.Get(keyOf(1).Public())) != 2 || len(s.Get(keyOf(2).Public())) != 0 {
		t.Errorf("after a restart: %v", s.entries)
	}
	now = start.Add(time.Hour)
	if got := s.Get(keyOf(1).Public()); len(got) != 0 {
		t.Errorf("%d letters are served after their end", len(got))
	}
	if doubting := must(Open(dir, s.now, func() error { return ErrLife })); len(doubting.entries) != 2 {
		t.Errorf("a clock in doubt has left %d letters", len(doubting.entries))
	}
	want(t, "later", s.Put(must(Sign(keyOf(2), nil, now.Add(time.Hour))), "here"), nil)
	if left := must(os.ReadDir(dir)); len(left) != 1 || len(s.entries) != 1 {
		t.Errorf("left: %v", left)
	}
	want(t, "replay", s.Put(letter(1, "a"), "here"), ErrLife)
	want(t, "too long", s.Put(must(Sign(keyOf(1), nil, now.Add(MaxLife+time.Second))), "here"), ErrLife)
}

func TestOnlyASlotsKeyWritesToIt(t *testing.T) {
	s := open(t.TempDir(), &start)
	want(t, "own", s.Put(letter(1, "mine"), "here"), nil)
	object := func(sealed []byte) []byte {
		return wire.MustEncode(Letter{letterVersion, keyOf(1).Public(), start.Unix() + 60, sealed})
	}
	want(t, "another key", s.Put(keyOf(2).Sign(label, ident.CID{}, object([]byte("x"))), "there"), ErrLetter)
	want(t, "too large", s.Put(keyOf(1).Sign(label, ident.CID{}, object(make([]byte, MaxLetter))), "here"), ErrLetter)
	for i := 1; i < PerSlot; i++ {
		want(t, "more", s.Put(letter(1, fmt.Sprint(i)), "here"), nil)
	}
	want(t, "one too many", s.Put(letter(1, "last"), "here"), ErrSlotFull)
	if got := s.Get(keyOf(1).Public()); len(got) != PerSlot || got[0].CID() != letter(1, "mine").CID() {
		t.Errorf("%d letters, or the first is gone", len(got))
	}
}

func TestStrangersLeaveRoomForOthers(t *testing.T) {
	dir, slot := t.TempDir(), 0
	fill := func(subnet string) (took int) {
		s := open(dir, &start) // the shares outlast a restart
		s.room = room{all: 16, subnet: 6, reserved: 2}
		for ; took <= s.room.all; took++ {
			slot++
			if err := s.Put(letter(slot, "x"), subnet); err != nil {
				want(t, subnet, err, ErrFull)
				break
			}
		}
		return took
	}
	var got []int
	for _, subnet := range strings.Fields("a a b c d e f g") {
		got = append(got, fill(subnet))
	}
	if fmt.Sprint(got) != "[6 0 2 2 2 2 2 0]" {
		t.Errorf("letters taken: %v", got)
	}
}

type oldNode struct{}

func (oldNode) Open(context.Context, ident.PublicKey, string) (rpc.Stream, error) {
	return nil, fmt.Errorf("%w: the node does not speak this protocol", p2p.ErrNotFound)
}

func TestProtocol(t *testing.T) {
	net := pipenet.New()
	node, reader := net.Host(keyOf(100).Public()), net.Host(keyOf(101).Public())
	defer node.Close()
	defer reader.Close()
	s := open(t.TempDir(), &start)
	Serve(node, s, func(ident.PublicKey) string { return "here" })
	c, ctx := Client{reader}, t.Context()
	large := letter(1, strings.Repeat("x", MaxLetter-100))
	want(t, "put", c.Put(ctx, node.Key(), large), nil)
	want(t, "no letter", c.Put(ctx, node.Key(), ident.Signed{}), ErrLetter)
	if got, err := c.Get(ctx, node.Key(), keyOf(1).Public()); err != nil || len(got) != 1 || got[0].CID() != large.CID() {
		t.Errorf("get: %d letters, %v", len(got), err)
	}
	s.mu.Lock()
	s.entries[0].slot = keyOf(2).Public() // the node now lies
	s.mu.Unlock()
	_, err := c.Get(ctx, node.Key(), keyOf(2).Public())
	want(t, "another slot's letter", err, rpc.ErrProtocol)
	want(t, "old node", Client{oldNode{}}.Put(ctx, node.Key(), large), ErrOld)
}

func FuzzLetter(f *testing.F) {
	f.Add(letter(1, "sealed").Object)
	f.Fuzz(func(t *testing.T, object []byte) {
		l, err := Verify(keyOf(1).Sign(label, ident.CID{}, object))
		if err == nil && (l.Slot != keyOf(1).Public() || len(object) > MaxLetter) {
			t.Errorf("took %d bytes for slot %v", len(object), l.Slot)
		}
	})
}
