package holdfast_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/iotest"

	"holdfast"
	"holdfast/ledger"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// hook calls a function at its one read, and gives nothing.
type hook func()

func (h hook) Read([]byte) (int, error) {
	h()
	return 0, io.EOF
}

func openAt(t *testing.T, h local.Home) *holdfast.Vault {
	t.Helper()
	v, err := holdfast.Open(t.Context(), "", &holdfast.Options{Home: h.Dir, Cache: h.Cache})
	must(t, err)
	t.Cleanup(func() { v.Close() })
	return v
}

func TestPutsShareCommits(t *testing.T) {
	v, _ := newVault(t, network, ledger.Full)
	const calls = 60
	var all sync.WaitGroup
	for i := range calls {
		all.Go(func() {
			want := noise(byte(i/2), i/2) // each comes twice, and the first is empty
			id, r, err := v.Put(t.Context(), iotest.HalfReader(bytes.NewReader(want)))
			got, failed := get(t.Context(), v, id)
			if err != nil || failed != nil || !bytes.Equal(got, want) || r.Files != 1 || r.Bytes != int64(len(want)) || r.Added > r.Bytes {
				t.Errorf("object %d: put: %+v, %v; get: %d bytes, %v", i, r, err, len(got), failed)
			}
		})
	}
	all.Wait()
	snapshots, err := v.Snapshots(t.Context(), holdfast.Filter{Objects: true})
	if err != nil || len(snapshots) > calls/2 {
		t.Errorf("%d calls have made %d snapshots, %v", calls, len(snapshots), err)
	}
}

// The invariant: a Put fails only for a reason of its own. If it succeeds, another program finds its object, and if
// its reader was cut short, nobody does.
func TestEachPutHasItsOwnFate(t *testing.T) {
	v, o := newVault(t, network, ledger.Full)
	other := openAt(t, local.Home{Dir: o.Home, Cache: t.TempDir()})
	for seed := range uint64(3) {
		draw := rand.New(rand.NewPCG(seed, 1))
		const calls = 24
		contexts, cancels := make([]context.Context, calls), make([]context.CancelFunc, calls)
		for i := range calls {
			contexts[i], cancels[i] = context.WithCancel(t.Context())
		}
		var all sync.WaitGroup
		for i := range calls {
			content := fmt.Appendf(noise(1, []int{0, 9, 9, 256 << 10}[draw.IntN(4)]), "%d/%d", seed, i)
			broken := fmt.Errorf("reader %d is broken", i)
			end, wantErr := io.Reader(strings.NewReader("")), error(nil)
			switch victim := cancels[draw.IntN(calls/3)*3]; draw.IntN(6) {
			case 0:
				end, wantErr = iotest.ErrReader(broken), broken
			case 1:
				end, wantErr = hook(cancels[i]), context.Canceled
			case 2, 3: // the victim may be waiting, a guest or the host
				end = hook(victim)
			}
			all.Go(func() {
				id, _, err := v.Put(contexts[i], io.MultiReader(bytes.NewReader(content), end))
				isCancelled := contexts[i].Err() != nil && errors.Is(err, context.Canceled)
				if !errors.Is(err, wantErr) && !isCancelled {
					t.Errorf("seed %d, call %d: got %v, not %v", seed, i, err, wantErr)
				}
				if wantErr != nil {
					_, err := get(t.Context(), other, holdfast.IDOf(content))
					wantKind(t, "an object that was cut short", err, holdfast.ErrNotFound)
				} else if err == nil {
					if got, err := get(t.Context(), other, id); err != nil || !bytes.Equal(got, content) {
						t.Errorf("seed %d, call %d: %d bytes come back, %v", seed, i, len(got), err)
					}
				}
			})
		}
		all.Wait()
		for _, cancel := range cancels {
			cancel()
		}
	}
}

func TestACallSeesWhatOthersHaveStored(t *testing.T) {
	m := clienttest.CreateVault(t, network)
	desk := m.Joined("desk", devices.NewDevice{Rights: ledger.Full})
	programs := []*holdfast.Vault{openAt(t, m.Home), openAt(t, m.Home), openAt(t, desk.Home)}
	draw := rand.New(rand.NewPCG(1, 1))
	for step := range 20 {
		text := fmt.Sprint("step ", step)
		id, _, err := programs[draw.IntN(3)].Put(t.Context(), strings.NewReader(text))
		must(t, err)
		if got, err := get(t.Context(), programs[draw.IntN(3)], id); err != nil || string(got) != text {
			t.Errorf("%s comes back as %q, %v", text, got, err)
		}
	}
}

func TestARevokedDeviceIsRefusedAtItsNextCall(t *testing.T) {
	m := clienttest.CreateVault(t, network)
	home := m.Joined("desk", devices.NewDevice{Rights: ledger.Full}).Home
	reader, writer := openAt(t, home), openAt(t, home)
	id, _, err := writer.Put(t.Context(), strings.NewReader("before"))
	must(t, err)
	_, err = get(t.Context(), reader, id)
	must(t, err)
	// A guest may begin after the session that it joins, so the members must refuse that commit.
	revoke := hook(sync.OnceFunc(func() {
		if _, err := m.Synced().Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "desk"); err != nil {
			t.Error(err)
		}
	}))
	if _, _, err = writer.Put(t.Context(), io.MultiReader(revoke, strings.NewReader("meanwhile"))); err == nil {
		t.Error("a session from before the revocation has stored an object")
	}
	_, _, err = writer.Put(t.Context(), strings.NewReader("after"))
	wantKind(t, "put", err, holdfast.ErrNoRight)
	_, err = get(t.Context(), reader, id)
	wantKind(t, "get", err, holdfast.ErrNoRight)
}
