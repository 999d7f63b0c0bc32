//go:build slow

package backuprun

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/shardrpc"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/local"
)

// askToRelease asks for a snapshot to be forgotten, and makes the release of what that frees.
func askToRelease(t *testing.T, s *vault.Session, snap catalog.Snapshot, e seal.Entropy) (request ident.CID, release []byte) {
	t.Helper()
	asked, err := s.Requests.Request(t.Context(), []catalog.Snapshot{snap}, "", e.OwnerKey())
	if err != nil || len(asked) != 1 {
		t.Fatalf("%+v, %v", asked, err)
	}
	request = asked[0].Request
	segments, err := requests.Free(t.Context(), s.Replica.Council(), request, nil)
	if err != nil || len(segments) == 0 {
		t.Fatalf("%d segments are free: %v", len(segments), err)
	}
	release, err = ledger.Release{Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Request: request, Segments: segments}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return request, release
}

// halfConsent has two of four members consent to a release, as a client does that dies then.
func halfConsent(t *testing.T, s *vault.Session, release []byte) {
	t.Helper()
	for _, member := range s.Replica.Charter().Members[:2] {
		if _, err := s.Replica.Member(member).Consent(t.Context(), s.Replica.Vault(), release); err != nil {
			t.Fatal(err)
		}
	}
}

// Two members have consented to a release, and the two others have voted for an entry that needs
// what it takes; then both clients died. Neither ever comes to its end, and backups go on: they
// send again what is closed.
func TestHalfConsentedRelease(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	s := m.begin(t)
	text := strings.Repeat("what comes back ", 1000)
	backup := func() (Result, error) {
		return Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader(text), Program: "test"})
	}
	gone, err := backup()
	if err != nil {
		t.Fatal(err)
	}
	storeText(t, s, Backup{Name: "f"}, 1)
	signed, body := m.prepareEntry(t, s, text)
	snap, err := s.Catalog.Resolve(t.Context(), gone.ID(), catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	_, release := askToRelease(t, s, snap, entropy)
	voteOf(t, s, s.Replica.Charter().Members[2:], signed, body)
	halfConsent(t, s, release)
	s.Close()
	s = m.begin(t)
	if r, err := backup(); err != nil || r.Snapshot.Stats.Added < int64(len(text)) {
		t.Errorf("%d bytes were sent again: %v", r.Snapshot.Stats.Added, err)
	}
}

// Two members have consented to a release, and then its request was vetoed: they refuse for ever
// what builds on it. A stream is refused once, and the same command sends it all again.
func TestConsentsOfAVetoedRequest(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	s := m.begin(t)
	text := strings.Repeat("what comes back ", 1000)
	backup := func() error {
		_, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader(text), Program: "test"})
		return err
	}
	if err := backup(); err != nil {
		t.Fatal(err)
	}
	snap, err := s.Catalog.Resolve(t.Context(), catalog.Latest, catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	storeText(t, s, Backup{Name: "f"}, 1)
	request, release := askToRelease(t, s, snap, entropy)
	halfConsent(t, s, release)
	k, err := s.Requests.Case(t.Context(), request.Hex())
	if err == nil {
		_, err = s.Requests.Opine(t.Context(), k, ledger.Veto, entropy.OwnerKey())
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []error{ErrReleased, nil, nil} {
		s.Close()
		s = m.begin(t)
		if err := backup(); !errors.Is(err, want) {
			t.Errorf("%v, want %v", err, want)
		}
	}
}

// What an undo has brought back is built on under the charter of that undo, and no other: it may
// have been kept back until the shards were erased.
func TestNothingIsBuiltOnAnOldUndo(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	m.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()} // a vault with a trash time
	_, _, err := vault.Create(t.Context(), m.home, vault.CreateOptions{
		Name: "shop", Bootstrap: m.net.Bootstrap(), Rights: ledger.Full, Device: "x", Trash: time.Hour, Options: m.opts,
		KeepKit: func(k local.Kit) error { entropy = k.Entropy; return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	s := m.begin(t)
	text := strings.Repeat("what comes back ", 1000)
	backup := func(want bool) {
		t.Helper()
		r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader(text), Program: "test"})
		if sent := r.Snapshot.Stats.Added >= int64(len(text)); err != nil || sent != want {
			t.Errorf("sent: %v, want %v; %v", sent, want, err)
		}
	}
	backup(true)
	snap, err := s.Catalog.Resolve(t.Context(), catalog.Latest, catalog.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	asked, err := s.Requests.Request(t.Context(), []catalog.Snapshot{snap}, "", entropy.OwnerKey())
	if err != nil || len(asked) != 1 {
		t.Fatalf("%+v, %v", asked, err)
	}
	releaseAndUndo(t, s, asked[0].Request, entropy)
	backup(false)
	if done, err := s.Charters.Change(t.Context(), entropy, charters.Change{Renew: true}); err != nil || !done.Done {
		t.Fatalf("%+v, %v", done, err)
	}
	s.Close()
	s = m.begin(t)
	backup(true)
	backup(false)
}

// releaseAndUndo carries out a request and takes it back, each time until all holders have followed.
func releaseAndUndo(t *testing.T, s *vault.Session, request ident.CID, entropy seal.Entropy) {
	t.Helper()
	k, err := s.Requests.Case(t.Context(), request.Hex())
	if err == nil {
		_, err = s.Requests.CarryOut(t.Context(), k)
	}
	if err != nil || len(s.Replica.Releases.Segments) == 0 {
		t.Fatalf("%d segments are released: %v", len(s.Replica.Releases.Segments), err)
	}
	var refs []shardrpc.Ref
	for segment := range s.Replica.Releases.Segments {
		for row := range s.Replica.Charter().Members {
			refs = append(refs, shardrpc.Ref{Segment: segment, Index: row})
		}
	}
	awaitShards(t, s, refs, 0)
	if k, err = s.Requests.Case(t.Context(), request.Hex()); err == nil {
		_, err = s.Requests.Undo(t.Context(), k, entropy.OwnerKey())
	}
	if err != nil {
		t.Fatal(err)
	}
	awaitShards(t, s, refs, len(refs))
}

// awaitShards waits until the members' nodes together have so many of the shards.
func awaitShards(t *testing.T, s *vault.Session, refs []shardrpc.Ref, want int) {
	t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for limit := time.Now().Add(time.Minute); ; <-tick.C {
		held := 0
		for _, m := range s.Replica.Charter().Members {
			has, err := s.Replica.Holder(m.Node).Has(t.Context(), refs)
			if err != nil {
				t.Fatal(err)
			}
			held += len(slices.DeleteFunc(has, func(there bool) bool { return !there }))
		}
		if held == want {
			return
		}
		if time.Now().After(limit) {
			t.Fatalf("holders have %d shards, want %d", held, want)
		}
	}
}
