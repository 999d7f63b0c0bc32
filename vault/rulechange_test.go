//go:build slow

package vault_test

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/erasure"
	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/clienttest"
	"holdfast/vault/devices"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/sessiontest"
)

// pause is an empty stream that calls a function when it is read.
type pause func()

func (p pause) Read([]byte) (int, error) {
	p()
	return 0, io.EOF
}

func randomBytes(seed byte, size int) []byte {
	p := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(p) // it never fails
	return p
}

// begun returns a session that is ready to add.
func begun(m *clienttest.Merchant) *vault.Session {
	m.T.Helper()
	s := m.Open()
	if _, err := s.Begin(m.T.Context()); err != nil {
		m.T.Fatal(err)
	}
	return s
}

func wantStream(t *testing.T, m *clienttest.Merchant, want []byte) {
	t.Helper()
	s := m.Synced()
	defer s.Close()
	var got bytes.Buffer
	if err := m.Dump(s, "latest", "f", &got); err != nil || !bytes.Equal(got.Bytes(), want) {
		t.Errorf("%d of %d bytes come back: %v", got.Len(), len(want), err)
	}
}

func freezeVault(m *clienttest.Merchant) {
	m.T.Helper()
	s := m.Open()
	defer s.Close()
	if err := sessiontest.FreezeFor(m.T.Context(), s, m.Kit.Entropy, charters.Change{Renew: true}); err != nil {
		m.T.Fatal(err)
	}
}

// A stream cannot be read again, so its backup succeeds only if it goes on with the shards that it has sent.
func TestBackupFollowsNewRules(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	otherCode := func(c *ledger.Charter) error {
		c.Code = ledger.Code(erasure.Code{K: 1, N: 3})
		return nil
	}
	for name, change := range map[string]func(all []ident.PublicKey) charters.Change{
		"new vote keys": func([]ident.PublicKey) charters.Change { return charters.Change{Renew: true} },
		"another code":  func([]ident.PublicKey) charters.Change { return charters.Change{Alter: otherCode, Coded: true} },
		"a holder is expelled": func(all []ident.PublicKey) charters.Change {
			return charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0]: all[4]}, Expel: all[:1]}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := clienttest.NewNetwork(t, 5, 5)
			all := operatorsOf(t, n)
			owner := createOn(t, n, 0, all[:4]...)
			till := owner.Joined("till", devices.NewDevice{Rights: ledger.Full})
			data := randomBytes(1, 48<<20)
			made := make(chan struct{}, 1)
			awaitCheckpoint := func() {
				select {
				case <-made:
				case <-time.After(time.Minute):
					t.Error("no checkpoint is made")
				}
			}
			stream := io.MultiReader(
				bytes.NewReader(data[:16<<20]), pause(awaitCheckpoint),
				pause(func() { mustChange(owner, change(all)) }),
				bytes.NewReader(data[16<<20:32<<20]), pause(awaitCheckpoint),
				pause(func() { mustChange(owner, charters.Change{Renew: true}) }),
				bytes.NewReader(data[32<<20:]))
			tell := func(catalog.Snapshot) {
				select {
				case made <- struct{}{}:
				default:
				}
			}
			s := begun(till)
			r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "f", Stream: stream, Program: "test", CheckpointEvery: 200 * time.Millisecond, Checkpoint: tell})
			if err != nil {
				t.Fatal(err)
			}
			if r.Final.Link.Entry.Charter != charterInForce(owner).CID() {
				t.Error("the snapshot is not under the newest rules")
			}
			wantStream(t, owner, data)
		})
	}
}

func TestBackupAndHoldWaitForAFreeze(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	owner := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	till := owner.Joined("till", devices.NewDevice{Rights: ledger.Full})
	s := begun(till)
	s.Replica.Options.FreezeWait = time.Minute
	s.Replica.Options.Warn = func(text string) {
		if strings.Contains(text, "rules are being changed") {
			mustChange(owner, charters.Change{Renew: true})
		}
	}
	freezeVault(owner)
	data := randomBytes(2, 100_000)
	r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "f", Stream: bytes.NewReader(data), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	wantStream(t, owner, data)

	freezeVault(owner)
	added, err := s.Hold(t.Context(), []vault.Hold{{Snapshot: r.Final.Link.CID, Until: time.Now().Add(time.Hour)}})
	if err != nil || len(added) != 1 || s.Replica.Charter().Number != 3 {
		t.Errorf("%d holds under rule set %d: %v", len(added), s.Replica.Charter().Number, err)
	}
}

// The freeze lasts for longer than a backup waits. The next run commits what that one has sent.
func TestNextRunFinishesABackupThatMetAFreeze(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	freezeVault(m)
	data := randomBytes(3, 100_000)
	if err := tryBackup(m, data); !errors.Is(err, ledger.ErrFrozen) {
		t.Fatalf("under a freeze: %v", err)
	}
	mustChange(m, charters.Change{Renew: true})
	s := begun(m)
	var count object.Counters
	if _, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "f", Stream: bytes.NewReader(data), Program: "test", Count: &count}); err != nil {
		t.Fatal(err)
	}
	if ids := clienttest.IDs(t, s); len(ids) != 2 || count.Deduplicated.Load() < int64(len(data)) {
		t.Errorf("%d snapshots, and %d bytes were reused", len(ids), count.Deduplicated.Load())
	}
}

// The members have certified the entry, and freeze before they acknowledge it. The new charter starts after it.
func TestEntryThatANewCharterStartsAfterIsNotMadeTwice(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	owner := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	till := owner.Joined("till", devices.NewDevice{Rights: ledger.Full})
	s := begun(till)
	r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "f", Stream: strings.NewReader("x"), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	s.Replica.Options.Now = func() time.Time { return now } // so that both entries are the same
	hold := ledger.Hold{Targets: []ident.CID{r.Final.Link.CID}, Until: ledger.Millis(now.Add(time.Hour))}
	own := replica.Submission{Entry: ledger.Entry{Kind: ledger.KindHold, Hold: hold}, Body: ledger.HoldBody()}
	key := s.Replica.Profile.Device
	signed, err := s.Replica.Sign(key, own.Entry, own.Body)
	if err != nil {
		t.Fatal(err)
	}
	e, err := ledger.VerifyEntry(signed)
	if err != nil {
		t.Fatal(err)
	}
	sessiontest.Certify(t, s, key, ledger.Proposal{Place: sessiontest.PlaceOf(s, e, 0), Entry: e.CID()}, ledger.Link{V: 1, Entry: signed, Body: own.Body})
	mustChange(owner, charters.Change{Renew: true})
	if final, err := s.Replica.Submit(t.Context(), &own); err != nil || final.Link.CID != e.CID() {
		t.Errorf("entry %d is final, not entry %d: %v", final.Link.Entry.Height, e.Height, err)
	}
}

// A new key shuts a stolen reader out. What a running backup has sealed to the old one gets into no later entry.
func TestBackupBeginsAgainForANewKey(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	owner := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	till := owner.Joined("till", devices.NewDevice{Rights: ledger.Append})
	rotate := func() { mustChange(owner, charters.Change{Rotate: true}) }
	s := begun(till)
	stream := io.MultiReader(strings.NewReader("sealed to the old key"), pause(rotate))
	if _, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "f", Stream: stream, Program: "test"}); !errors.Is(err, replica.ErrOutrun) {
		t.Errorf("a stream: %v", err)
	}
	s.Close()
	begun(till).Close() // it drops the stream's draft

	tree := makeTree(t, 35)
	s = begun(till)
	s.Replica.Options.Warn = func(text string) {
		if strings.Contains(text, "interrupted") {
			t.Errorf("no run was interrupted: %s", text)
		}
	}
	once := sync.OnceFunc(rotate)
	r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{tree}, Program: "test", Expects: func(snapshot.Stats) { once() }})
	if err != nil {
		t.Fatal(err)
	}
	if ids := clienttest.IDs(t, owner.Synced()); !slices.Equal(ids, []string{r.ID()}) || s.Replica.Charter().Number != 3 {
		t.Errorf("snapshots %v under rule set %d", ids, s.Replica.Charter().Number)
	}
	owner.Restore("latest", tree)
}

func TestBackupOfADeviceThatIsRevokedMeanwhileSaysSo(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for _, rights := range []ledger.Rights{ledger.Append, ledger.Full} {
		revokeDuringBackup(t, rights)
	}
}

func revokeDuringBackup(t *testing.T, rights ledger.Rights) {
	t.Helper()
	owner := clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4))
	s := begun(owner.Joined("till", devices.NewDevice{Rights: rights}))
	s.Replica.Options.Warn = func(text string) {
		if strings.Contains(text, "cannot send") {
			t.Errorf("an operator is blamed: %s", text)
		}
	}
	revoke := func() {
		other := owner.Open()
		defer other.Close()
		if _, err := other.Registry.RevokeDevice(t.Context(), owner.Kit.Entropy, "till"); err != nil {
			t.Error(err)
		}
	}
	stream := io.MultiReader(strings.NewReader("begun with a valid grant"), pause(revoke))
	_, err := backuprun.Run(t.Context(), s, backuprun.Backup{Name: "f", Stream: stream, Program: "test"})
	if !errors.Is(err, replica.ErrNoRight) || !errors.Is(err, ledger.ErrRevoked) || errors.Is(err, object.ErrTooFewHolders) {
		t.Errorf("the backup fails with: %v", err)
	}
}
