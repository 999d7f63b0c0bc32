//go:build slow

package backuprun

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/index"
	"holdfast/vault/object"
	"holdfast/vault/replica/history"
	"holdfast/vault/segments"
)

// TestStolenAppendDevice: whoever has a production host has its keys, the channel to
// every node, and the dedup keys. It opens nothing that others have stored, asks for no
// release, revokes nobody, enrols nobody, and its clock
// decides nothing.
func TestStolenAppendDevice(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, entropy := newOwned(t)
	s := m.begin(t)
	earlier, err := Run(t.Context(), s, Backup{Name: "secret", Stream: bytes.NewReader(bytesOf(1, 300_000)), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
	thief := m.joinAs(t, entropy, "stolen", ledger.Append).begin(t)
	t.Run("opens nothing", func(t *testing.T) { opensNothing(t, thief, earlier.Final.Link) })
	t.Run("revokes nobody", func(t *testing.T) { revokesNobody(t, thief, earlier.Final.Link.Entry.Lane) })
	t.Run("asks for no release", func(t *testing.T) { asksForNoRelease(t, thief, earlier.Final.Link.CID) })
	t.Run("forges no time", func(t *testing.T) { forgesNoTime(t, thief) })
}

// opensNothing gets what the nodes give to every device, and tries all that it has.
func opensNothing(t *testing.T, s *vault.Session, l history.Link) {
	b, err := segments.SnapshotBody(t.Context(), s.Replica, l)
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Replica.Profile.Identities) != 0 {
		t.Error("an append device has a vault identity")
	}
	if _, err := seal.OpenBytes(b.Sealed, 1<<20, s.Replica.Profile.Index); !errors.Is(err, seal.ErrSealed) {
		t.Errorf("the sealed snapshot: %v", err)
	}
	n, err := segments.OfLane(t.Context(), s.Replica, l.Entry.Lane, l.Entry.Height)
	if err != nil {
		t.Fatal(err)
	}
	cfg := s.Content.ReaderConfig(nil, s.Replica.Holder)
	cfg.Identities = []seal.Identity{s.Replica.Profile.Index}
	r := object.NewReader(cfg)
	defer r.Close()
	for _, seg := range n.Segments {
		sealed, err := r.Whole(t.Context(), seg.CID)
		if err != nil || len(sealed) == 0 {
			t.Errorf("shards are no secret, and were not served: %v", err)
		}
		if seg.Meta {
			if _, err := r.Index(t.Context(), seg.CID); !errors.Is(err, seal.ErrSealed) {
				t.Errorf("the index part: %v", err)
			}
			continue
		}
		if _, err := r.Directory(t.Context(), seg.CID, int64(len(sealed))); !errors.Is(err, seal.ErrSealed) {
			t.Errorf("a data segment: %v", err)
		}
	}
	if places, err := s.Replica.Index.Places(seal.KindData, seal.ChunkID{}); err != nil || len(places) != 0 {
		t.Errorf("places %v, %v", []index.Place(places), err)
	}
}

// asksForNoRelease hands every member a request for a release.
func asksForNoRelease(t *testing.T, s *vault.Session, target ident.CID) {
	for _, kind := range []ledger.RequestKind{ledger.RequestRelease, ledger.RequestExpiry} {
		request, err := ledger.SignRequest(s.Replica.Profile.Device, ledger.Request{
			Vault: s.Replica.Vault(), Charter: s.Replica.Charter().CID(), Kind: kind, Targets: []ident.CID{target}, Clock: ledger.Millis(time.Now()),
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range s.Replica.Charter().Members {
			if err := s.Replica.Member(m).Request(t.Context(), s.Replica.Vault(), request, ident.Signed{}); !errors.Is(err, ledger.ErrForbidden) {
				t.Errorf("%s asks %s for it: %v", kind, m.Name, err)
			}
			if cases, err := s.Replica.Member(m).Cases(t.Context(), s.Replica.Vault(), ident.CID{}); err != nil || len(cases) != 0 {
				t.Errorf("%s keeps %d requests, %v", m.Name, len(cases), err)
			}
		}
	}
}

// revokesNobody asks the members to vote for what only the owner may add.
func revokesNobody(t *testing.T, s *vault.Session, other ident.PublicKey) {
	revoke, err := ledger.RevokeBody{Device: other}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	for kind, body := range map[ledger.Kind][]byte{ledger.KindRevoke: revoke, ledger.KindEnrol: enrolment(t, s)} {
		signed, err := s.Replica.Sign(s.Replica.Profile.Device, ledger.Entry{Kind: kind}, body)
		if err != nil {
			t.Fatal(err)
		}
		_, err = s.Replica.Offer(t.Context(), s.Replica.Profile.Device, signed, body)
		if !errors.Is(err, poll.ErrNoQuorum) || !errors.Is(err, ledger.ErrKind) {
			t.Errorf("%s: %v", kind, err)
		}
	}
}

// enrolment is the device's own grant with full rights, signed by the device.
func enrolment(t *testing.T, s *vault.Session) []byte {
	t.Helper()
	g, err := ledger.VerifyGrant(s.Replica.Profile.Grant, s.Replica.Charter().Owner, s.Replica.Vault())
	if err != nil {
		t.Fatal(err)
	}
	g.Rights, g.Device = ledger.Full, ident.NewPrivateKey([ident.SeedSize]byte{9}).Public()
	signed, err := ledger.SignGrant(s.Replica.Profile.Device, g)
	if err != nil {
		t.Fatal(err)
	}
	body, err := ledger.EnrolBody{Grant: signed}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return body
}

// forgesNoTime adds an entry with a clock twenty hours ahead.
func forgesNoTime(t *testing.T, s *vault.Session) {
	began := time.Now().Add(-time.Minute)
	s.Replica.Options.Now = func() time.Time { return time.Now().Add(20 * time.Hour) }
	r, err := Run(t.Context(), s, Backup{Name: "f", Stream: bytes.NewReader([]byte("x")), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	l := r.Final.Link
	if ahead := ledger.Time(l.Entry.Clock).Sub(time.Now()); ahead < 19*time.Hour {
		t.Errorf("the entry's clock is %v ahead", ahead)
	}
	if l.Time.Before(began) || l.Time.After(time.Now().Add(time.Minute)) {
		t.Errorf("the entry's time is %v", l.Time)
	}
}
