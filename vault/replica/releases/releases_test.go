//go:build slow

package releases_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
	"holdfast/vault/replica/releases"
)

// certifiedBed is a vault with a certified release of a snapshot, and what a member
// shows of it.
func certifiedBed(t *testing.T) (b *requeststest.Chamber, target ident.CID, request ident.Signed, shown ledger.Released) {
	t.Helper()
	b = requeststest.NewQuickChamber(t, 4)
	target, _ = b.Snapshot("old", 3)
	b.Snapshot("new", 1)
	request = b.Request(b.Vault.Owner, []ident.CID{target})
	_, err := requests.CarryOut(t.Context(), b.Council, b.WantState(ledger.StatePassed))
	b.Must(err)
	list, _, err := releases.Fetch(t.Context(), requeststest.StoreSeat{Store: b.Stores[2]}, b.Vault.ID(), 0)
	b.Must(err)
	if len(list) != 1 {
		t.Fatalf("%d releases", len(list))
	}
	return b, target, request, list[0]
}

// TestReleasesAreProved: a member cannot invent a release: not with too few consents,
// not with other segments, not under another charter.
func TestReleasesAreProved(t *testing.T) {
	b, target, request, shown := certifiedBed(t)
	r := releases.New(t.TempDir())
	for name, cert := range map[string][]byte{
		"empty":   nil,
		"damaged": append(bytes.Clone(shown.Cert[:len(shown.Cert)-1]), shown.Cert[len(shown.Cert)-1]^1),
		"cut":     shown.Cert[:len(shown.Cert)/2],
	} {
		if news, err := r.Add(cert, nil, b.Charters()); err == nil || news {
			t.Errorf("%s: %v, %v", name, news, err)
		}
	}
	if _, err := r.Add(shown.Cert, nil, func(ident.CID) (ledger.Charter, bool) { return ledger.Charter{}, false }); !errors.Is(err, ledger.ErrCharter) {
		t.Errorf("under another charter: %v", err)
	}
	r.Conclude()
	if len(r.Segments)+len(r.Forgotten) > 0 {
		t.Fatal("something follows from what was not proved")
	}
	if news, err := r.Add(shown.Cert, nil, b.Charters()); err != nil || !news {
		t.Fatalf("a release: %v, %v", news, err)
	}
	if news, err := r.Add(shown.Cert, []byte("no undo"), b.Charters()); err == nil || news {
		t.Errorf("a false undo: %v, %v", news, err)
	}
	if r.Conclude(); len(r.Segments) != 3 || len(r.Forgotten) != 0 || !r.Unexplained() {
		t.Errorf("without its request: %d segments, %d snapshots", len(r.Segments), len(r.Forgotten))
	}
	b.Now = b.Now.Add(time.Second)
	stray := b.Request(b.Vault.Owner, []ident.CID{target}, 0)
	if r.Explain(stray) || !r.Explain(request) || r.Unexplained() {
		t.Error("a release is explained by its own request alone")
	}
	if r.Conclude(); len(r.Forgotten) != 1 || !slices.Equal(r.Forgotten[target], []ident.CID{request.CID()}) {
		t.Errorf("forgotten: %v", r.Forgotten)
	}
}

// TestReleasesAreCached: what was proved once is there again without a member, and a
// file that somebody has changed proves nothing.
func TestReleasesAreCached(t *testing.T) {
	b, target, request, shown := certifiedBed(t)
	dir := t.TempDir()
	r := releases.New(dir)
	_, err := r.Add(shown.Cert, shown.Undo, b.Charters())
	b.Must(err)
	r.Explain(request)
	node := b.Vault.Charter.Members[2].Node
	r.Seen()[node] = shown.Seq
	r.Save()
	again := releases.New(dir)
	again.Load(b.Charters())
	if !slices.Equal(again.Forgotten[target], []ident.CID{request.CID()}) || len(again.Segments) != 3 || again.Seen()[node] != shown.Seq {
		t.Errorf("read again: %+v", again)
	}
	path := filepath.Join(dir, releases.FileName)
	p, err := os.ReadFile(path)
	b.Must(err)
	for i := 0; i < len(p); i += 7 {
		q := bytes.Clone(p)
		q[i] ^= 0x40
		b.Must(os.WriteFile(path, q, 0o600))
		hurt := releases.New(dir)
		hurt.Load(b.Charters())
		for id := range hurt.Segments {
			if !again.Segments[id] {
				t.Fatalf("byte %d: segment %v follows from a damaged file", i, id)
			}
		}
		for id := range hurt.Forgotten {
			if id != target {
				t.Fatalf("byte %d: snapshot %v follows from a damaged file", i, id)
			}
		}
	}
}

// shortSeat shows one request at a time, as a member does whose requests are long.
type shortSeat struct{ requeststest.StoreSeat }

func (s shortSeat) Cases(ctx context.Context, vault, after ident.CID) ([][]byte, error) {
	page, err := s.StoreSeat.Cases(ctx, vault, after)
	return page[:min(len(page), 1)], err
}

// A machine that begins anew knows what the oldest release has forgotten, however many came later;
// and an open request is shown however many are released.
func TestManyReleasesHideNothing(t *testing.T) {
	effort.Slow(t)
	b := requeststest.NewQuickChamber(t, 4)
	b.Seats[b.Vault.Members[0].Node.Public()] = shortSeat{requeststest.StoreSeat{Store: b.Stores[0]}}
	oldest, _ := b.Snapshot("oldest", 1)
	kept, _ := b.Snapshot("kept", 1)
	other, _ := b.Snapshot("other", 1)
	release := func(target ident.CID) {
		b.Now = b.Now.Add(time.Second)
		release := b.Vault.Release(b.Request(b.Vault.Owner, []ident.CID{target}, 0).CID())
		cert, _, err := ledger.NewReleaseCertificate(release, b.Vault.Consents(release, 3), b.Vault.Charter)
		b.Must(err)
		b.Must(b.Stores[0].Release(b.Vault.ID(), cert))
	}
	open := b.Request(b.Vault.Owner, []ident.CID{kept}, 0)
	release(oldest)
	for range requests.MaxCasePages + 1 {
		release(other)
	}
	if r := learnt(b, b.Charters()); !r.IsForgotten(oldest) {
		t.Error("the oldest is listed")
	}
	cases, _, err := requests.Collect(t.Context(), b.Council)
	b.Must(err)
	if !slices.ContainsFunc(cases, func(k requests.Case) bool { return k.Request.CID() == open.CID() }) {
		t.Error("the open request is not shown")
	}
}

// endless shows releases that nobody has made, without end.
type endless struct {
	requeststest.StoreSeat
	cert []byte
}

func (s endless) Released(ctx context.Context, _ ident.CID, from int64, limit int) (page [][]byte, err error) {
	for i := range int64(limit) {
		p, err := ledger.Released{Seq: from + i, Cert: s.cert}.Encode()
		if err != nil {
			return nil, err
		}
		page = append(page, p)
	}
	return page, ctx.Err()
}

// A member that makes releases up takes neither the memory nor the time of who reads, and hides
// nothing that others show.
func TestInventedReleasesEnd(t *testing.T) {
	effort.Slow(t)
	b, target, request, _ := certifiedBed(t)
	b.Seats[b.Vault.Members[0].Node.Public()] = endless{requeststest.StoreSeat{Store: b.Stores[0]}, wire.MustEncode(make([]byte, 1<<17))}
	r := releases.New(t.TempDir())
	shown := releases.Ask(t.Context(), b.Council, r)()
	for _, a := range shown {
		if errors.Is(a.Err, context.DeadlineExceeded) {
			t.Errorf("%s is listened to for %d releases: %v", a.Member.Name, a.Value.Len(), a.Err)
		}
	}
	_, err := releases.Learn(t.Context(), b.Council, r, shown, b.Charters())
	if err == nil || len(err.Error()) > 1<<10 {
		t.Errorf("%d bytes say that they do not verify", len(fmt.Sprint(err)))
	}
	if !slices.Equal(r.Forgotten[target], []ident.CID{request.CID()}) {
		t.Error("what the others have released is not known")
	}
}

// A cache file that claims to have read everything from every member hides no release.
func TestForgedCacheHidesNoRelease(t *testing.T) {
	b, target, request, _ := certifiedBed(t)
	dir := t.TempDir()
	forged := releases.New(dir)
	for _, m := range b.Vault.Charter.Members {
		forged.Seen()[m.Node] = 1 << 40
	}
	forged.Save()
	r := releases.New(dir)
	r.Key[0] = 1
	r.Load(b.Charters())
	_, err := releases.Learn(t.Context(), b.Council, r, releases.Ask(t.Context(), b.Council, r)(), b.Charters())
	if err != nil || !slices.Equal(r.Forgotten[target], []ident.CID{request.CID()}) {
		t.Errorf("the release is not known: %v", err)
	}
}

// A release of a charter that this machine has yet to learn is asked for again.
func TestReleaseOfAnUnknownCharterIsNotSkipped(t *testing.T) {
	b, target, _, _ := certifiedBed(t)
	r := releases.New(t.TempDir())
	learn := func(charters releases.CharterBy) error {
		_, err := releases.Learn(t.Context(), b.Council, r, releases.Ask(t.Context(), b.Council, r)(), charters)
		return err
	}
	if err := learn(func(ident.CID) (ledger.Charter, bool) { return ledger.Charter{}, false }); !errors.Is(err, ledger.ErrCharter) {
		t.Fatal(err)
	}
	if err := learn(b.Charters()); err != nil || !r.IsForgotten(target) {
		t.Errorf("%d releases: %v", len(r.Certs), err)
	}
}
