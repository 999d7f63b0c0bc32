package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"holdfast"
	"holdfast/internal/dev/effort"
	"holdfast/internal/fan"
	"holdfast/ledger"
	"holdfast/node/ownstore"
	"holdfast/vault"
	"holdfast/vault/local"
)

// newStore makes a vault in a store whose nodes do not run.
func newStore(t *testing.T) (ownstore.Store, holdfast.Options) {
	t.Helper()
	o := holdfast.Options{Home: t.TempDir(), Cache: t.TempDir(), LockWait: 10 * time.Minute}
	s := ownstore.Store{Home: o.Home}
	p, err := s.Apply(t.Context(), []string{t.TempDir()})
	must(t, err)
	addrs, err := s.Addrs(p.Layout)
	must(t, err)
	d := &ownstore.Demand{Store: s}
	defer d.Close()
	must(t, d.Await(t.Context()))
	_, _, err = vault.Create(t.Context(), local.Home{Dir: o.Home, Cache: o.Cache}, vault.CreateOptions{
		Name: "shop", Bootstrap: addrs, Retention: 720 * time.Hour, Cooling: 336 * time.Hour, Trash: 168 * time.Hour,
		Rights: ledger.Full, Device: "machine", KeepKit: func(local.Kit) error { return nil },
	})
	must(t, err)
	return s, o
}

func putAndGet(ctx context.Context, v *holdfast.Vault, text string) error {
	id, _, err := v.Put(ctx, strings.NewReader(text))
	if err != nil {
		return err
	}
	r, err := v.Get(ctx, id)
	if err != nil {
		return err
	}
	defer r.Close()
	if back, err := io.ReadAll(r); err != nil || string(back) != text {
		return fmt.Errorf("%q comes back as %q: %v", text, back, err)
	}
	return nil
}

func TestProgramsShareTheNodesOfAStore(t *testing.T) {
	effort.Slow(t)
	s, o := newStore(t)
	must(t, errors.Join(fan.Map([]string{"one", "two", "three"}, fan.All, func(text string) error {
		v, err := holdfast.Open(t.Context(), "shop", &o)
		if err != nil {
			return err
		}
		defer v.Close()
		return putAndGet(t.Context(), v, text)
	})...))
	if s.Runs() {
		t.Error("the nodes run after the last Close")
	}
}

func TestAPutOutlivesTheProgramThatRanTheStore(t *testing.T) {
	effort.Slow(t)
	_, o := newStore(t)
	first, err := holdfast.Open(t.Context(), "shop", &o)
	must(t, err)
	must(t, putAndGet(t.Context(), first, "one"))
	second, err := holdfast.Open(t.Context(), "shop", &o)
	must(t, err)
	defer second.Close()
	r, w := io.Pipe()
	defer r.Close()
	go func() {
		io.WriteString(w, "read while the first program runs the nodes")
		w.CloseWithError(first.Close())
	}()
	_, _, err = second.Put(t.Context(), r)
	must(t, err)
}

func TestAStoreLeavesAPortThatIsTaken(t *testing.T) {
	effort.Slow(t)
	s, o := newStore(t)
	l, err := s.Layout()
	must(t, err)
	for _, seat := range l.Seats[:2] {
		other, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", seat.Port))
		must(t, err)
		defer other.Close()
		go func() {
			for c, err := other.Accept(); err == nil; c, err = other.Accept() {
				c.Close()
			}
		}()
	}
	v, err := holdfast.Open(t.Context(), "shop", &o)
	must(t, err)
	defer v.Close()
	must(t, putAndGet(t.Context(), v, "one"))
}
