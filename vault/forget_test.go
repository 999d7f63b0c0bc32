//go:build slow

package vault_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/archiver"
	"holdfast/snapshot/retention"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/charters"
	"holdfast/vault/check"
	"holdfast/vault/clienttest"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/sessiontest"
	"holdfast/vault/visit"
)

// TestForget: a snapshot that was released is not in any list, what others share with
// it stays whole, nothing is stored in what it leaves, and an undo brings it back.
func TestForget(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	tree := makeTree(t, 21)
	m.Backup(tree)
	extra := filepath.Join(tree, "extra")
	clienttest.WriteRandom(t, extra, 3<<20)
	gone := m.Backup(tree) // with segments of its own
	kept, err := os.ReadFile(extra)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(extra); err != nil {
		t.Fatal(err)
	}
	last := m.Backup(tree)

	s := m.Synced()
	before, err := check.Run(t.Context(), s, check.Options{})
	if err != nil {
		t.Fatal(err)
	}
	done := m.Forget(s, m.Owner(), gone.ID()[:8])
	if len(done) != 1 || len(done[0].Releases) != 1 || done[0].Segments == 0 {
		t.Fatalf("carried out: %+v", done)
	}
	if got := clienttest.IDs(t, s); len(got) != 2 || got[1] != last.ID() {
		t.Errorf("snapshots after the release: %v", got)
	}
	if _, err := s.Catalog.Resolve(t.Context(), gone.ID()[:8], catalog.Filter{}); !errors.Is(err, catalog.ErrNoSnapshot) {
		t.Errorf("a released snapshot: %v", err)
	}
	after, err := check.Run(t.Context(), s, check.Options{Trees: true})
	if err != nil || !after.Safe() || after.Segments != before.Segments-done[0].Segments || after.Snapshots != 2 {
		t.Errorf("%d segments, %d after %d were released; %+v, %v", before.Segments, after.Segments, done[0].Segments, after, err)
	}
	s.Close()
	if got := clienttest.IDs(t, m.Synced()); len(got) != 2 {
		t.Errorf("another session sees %d snapshots", len(got))
	}

	// What comes back is sent again: nothing new is built on what is going.
	if err := os.WriteFile(extra, kept, 0o600); err != nil {
		t.Fatal(err)
	}
	if third := m.Backup(tree); third.Snapshot.Stats.Added < 3<<20 {
		t.Errorf("%d bytes were stored of a file whose segments are released", third.Snapshot.Stats.Added)
	}
	m.Restore("latest", tree)

	s = m.Synced()
	k, err := s.Requests.Case(t.Context(), done[0].Request.Hex()[:8])
	if err != nil || k.State != ledger.StateCertified || k.Segments != done[0].Segments {
		t.Fatalf("the case: %s, %d segments, %v", k.State, k.Segments, err)
	}
	// A client dies between the members' words: whatever becomes of it, nobody is locked out.
	named := forget.Forget{Refs: []string{gone.ID()[:8]}}
	if _, err := s.Forget.Choose(t.Context(), named); !errors.Is(err, catalog.ErrNoSnapshot) {
		t.Errorf("asking again for what is released: %v", err)
	}
	if err := sessiontest.HalfUndo(t.Context(), s, k.Releases[0]); err != nil {
		t.Fatal(err)
	}
	if c, err := s.Forget.Choose(t.Context(), named); err != nil || len(c.Unasked()) != 1 || c.Unasked()[0].ID() != gone.ID() {
		t.Errorf("asking again for what is half taken back: %+v, %v", c.Leave, err)
	}
	if count, err := s.Requests.Undo(t.Context(), k, ident.PrivateKey{}); err != nil || count != 1 {
		t.Fatalf("undo: %d, %v", count, err)
	}
	if got := clienttest.IDs(t, s); len(got) != 4 {
		t.Errorf("%d snapshots after the undo", len(got))
	}
	if k, err = s.Requests.Case(t.Context(), k.ID()); err != nil || k.State != ledger.StateUndone {
		t.Errorf("the case after the undo: %s, %v", k.State, err)
	}
	// The nodes hear of the undo one after the other, and take the shards out of their
	// trash.
	clienttest.Eventually(t, "the bytes are there again", func() bool {
		var back bytes.Buffer
		err := m.Dump(s, gone.ID(), extra, &back)
		return err == nil && bytes.Equal(back.Bytes(), kept)
	})
}

// TestForgetEmptyMachine: who recovers does not see what was released either, although
// nothing on the machine remembers it.
func TestForgetEmptyMachine(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	tree := makeTree(t, 22)
	first := m.Backup(tree)
	second := m.Backup(tree)
	s := m.Synced()
	if done := m.Forget(s, m.Owner(), first.ID()); len(done) != 1 {
		t.Fatalf("carried out: %+v", done)
	}
	s.Close()
	empty := clienttest.EmptyMachine(t, n)
	if _, err := devices.Claim(t.Context(), empty.Home, devices.ClaimOptions{Kit: m.Kit, Name: "shop", Rights: ledger.Read, Device: "empty", Options: empty.Options()}); err != nil {
		t.Fatal(err)
	}
	if got := clienttest.IDs(t, empty.Synced()); len(got) != 1 || got[0] != second.ID() {
		t.Errorf("an empty machine sees %v", got)
	}
	empty.Restore("latest", tree)
}

// TestForgetByPolicy chooses by the policy, asks for nothing twice, and says so.
func TestForgetByPolicy(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Cooling = time.Hour })
	tree := makeTree(t, 23)
	for range 3 {
		m.Backup(tree)
	}
	s := m.Synced()
	f := forget.Forget{Policy: retention.Policy{Last: 1}}
	choice, err := s.Forget.Choose(t.Context(), f)
	if err != nil || len(choice.Leave) != 2 || len(choice.Unasked()) != 2 || len(choice.Groups) != 1 {
		t.Fatalf("choice: %+v, %v", choice, err)
	}
	if _, err := s.Requests.Request(t.Context(), choice.Unasked(), "", ident.PrivateKey{}); !errors.Is(err, requests.ErrNeedsOwner) {
		t.Errorf("a device asks without guardians: %v", err)
	}
	asked, err := s.Requests.Request(t.Context(), choice.Unasked(), "", m.Owner())
	if err != nil || len(asked) != 1 || asked[0].Kind != ledger.RequestRelease || asked[0].Targets != 2 || asked[0].Kept != 4 {
		t.Fatalf("asked: %+v, %v", asked, err)
	}
	choice, err = s.Forget.Choose(t.Context(), f)
	if err != nil || len(choice.Leave) != 2 || len(choice.Unasked()) != 0 || len(choice.Asked) != 2 {
		t.Errorf("choice after the request: %+v, %v", choice, err)
	}
	if done := m.CarryOut(s); len(done) != 0 || len(clienttest.IDs(t, s)) != 3 {
		t.Errorf("carried out in the cooling-off: %+v", done)
	}
	open, err := s.Requests.OpenCases(t.Context())
	if err != nil || len(open) != 1 || open[0].State != ledger.StateCooling {
		t.Fatalf("open: %+v, %v", open, err)
	}
	if kept, err := s.Requests.Opine(t.Context(), open[0], ledger.Veto, ident.PrivateKey{}); err != nil || kept != 4 {
		t.Errorf("the device's veto: %d, %v", kept, err)
	}
	if open, err = s.Requests.OpenCases(t.Context()); err != nil || len(open) != 0 {
		t.Errorf("open after the veto: %+v, %v", open, err)
	}
	choice, err = s.Forget.Choose(t.Context(), f)
	if err != nil || len(choice.Refused) != 2 || len(choice.Unasked()) != 0 {
		t.Errorf("a policy asks again after a veto: %+v, %v", choice, err)
	}
	if _, err := s.Charters.Change(t.Context(), m.Kit.Entropy, charters.Change{Renew: true}); err != nil {
		t.Fatal(err)
	}
	choice, err = s.Forget.Choose(t.Context(), f)
	if err != nil || len(choice.Refused) != 2 || len(choice.Unasked()) != 0 {
		t.Errorf("a policy asks again after a veto and a change of the charter: %+v, %v", choice, err)
	}
	choice, err = s.Forget.Choose(t.Context(), forget.Forget{Refs: []string{choice.Leave[0].ID()}})
	if err != nil || len(choice.Unasked()) != 1 {
		t.Errorf("a person asks again after a veto: %+v, %v", choice, err)
	}
}

// A request was made for everything, and the policy is for some snapshots alone by now: it does not
// let go of the others.
func TestNarrowerPolicy(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := clienttest.CreateWith(t, clienttest.NewNetwork(t, 4, 4), func(c *vault.CreateOptions) { c.Cooling = time.Hour })
	tree := makeTree(t, 29)
	for _, tag := range []string{"weekly", "nightly", "nightly"} {
		if _, err := runBackup(m, t.Context(), backuprun.Backup{Paths: []string{tree}, Tags: []string{tag}, CheckpointBytes: 1 << 30}, nil); err != nil {
			t.Fatal(err)
		}
	}
	s := m.Synced()
	f := forget.Forget{Policy: retention.Policy{Last: 1}}
	all, err := s.Forget.Choose(t.Context(), f)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Requests.Request(t.Context(), all.Unasked(), "", m.Owner()); err != nil {
		t.Fatal(err)
	}
	open, err := s.Requests.OpenCases(t.Context())
	if err != nil || len(open) != 1 || len(open[0].Request.Targets) != 2 {
		t.Fatalf("open: %+v, %v", open, err)
	}
	f.Filter.Tags = []string{"nightly"}
	nightly, err := s.Forget.Choose(t.Context(), f)
	if err != nil || !all.Covers(open[0]) || !nightly.Concerns(open[0]) || nightly.Covers(open[0]) {
		t.Errorf("the policy for nightly ones would carry out what takes the weekly one, too: %v", err)
	}
	for _, named := range [][]string{{all.Leave[0].ID()}, {all.Leave[0].ID(), all.Leave[1].ID()}} {
		c, err := s.Forget.Choose(t.Context(), forget.Forget{Refs: named})
		if err != nil || !c.Concerns(open[0]) || c.Covers(open[0]) != (len(named) == 2) {
			t.Errorf("%d of 2 snapshots are named, and the request for both is covered: %v, %v", len(named), c.Covers(open[0]), err)
		}
	}
}

// TestRoutineExpiry: what the charter has agreed to goes at once, on the word of a
// device, and the rest waits for the owner.
func TestRoutineExpiry(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Expiry = ledger.Expiry{After: 1, Newer: 2} })
	tree := makeTree(t, 24)
	var made []string
	for range 4 {
		made = append(made, m.Backup(tree).ID())
	}
	s := m.Synced()
	old := time.Now().Add(2 * time.Second) // the members' clocks are this one's
	clienttest.Eventually(t, "the snapshots are old enough", func() bool { return time.Now().After(old) })
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	choice, err := s.Forget.Choose(t.Context(), forget.Forget{Refs: made[:2]})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Requests.RequestRelease(t.Context(), choice.Unasked(), "", ident.PrivateKey{}); !errors.Is(err, requests.ErrNeedsOwner) {
		t.Fatalf("a request that is not to use automatic expiry: %v", err)
	}
	asked, err := s.Requests.Request(t.Context(), choice.Unasked(), "", ident.PrivateKey{})
	if err != nil || len(asked) != 1 || asked[0].Kind != ledger.RequestExpiry {
		t.Fatalf("asked: %+v, %v", asked, err)
	}
	if done := m.CarryOut(s); len(done) != 1 {
		t.Fatalf("carried out: %+v", done)
	}
	if got := clienttest.IDs(t, s); len(got) != 2 {
		t.Errorf("%d snapshots are left", len(got))
	}
	s.Close()
	mustChange(m, charters.Change{Rotate: true})
	m.Backup(tree) // under another key, so it does not count
	s = m.Synced()
	choice, err = s.Forget.Choose(t.Context(), forget.Forget{Refs: made[2:3]})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Requests.Request(t.Context(), choice.Unasked(), "", ident.PrivateKey{}); !errors.Is(err, requests.ErrNeedsOwner) {
		t.Errorf("a snapshot with one newer one of two: %v", err)
	}
}

// A thief adds snapshots under the stolen device's own host and paths, and the device is revoked. The
// nightly policy must not then let automatic expiry take the true ones.
func TestThiefDisplacesNoSnapshotOfARevokedDevice(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Expiry = ledger.Expiry{After: 1, Newer: 1} })
	till := m.Joined("till", devices.NewDevice{Rights: ledger.Append})
	tree := t.TempDir()
	clienttest.WriteRandom(t, filepath.Join(tree, "sales"), 1000)
	good := till.Backup(tree)
	old := time.Now().Add(time.Second) // the members' clocks are this one's
	clienttest.WriteRandom(t, filepath.Join(tree, "sales"), 1001)
	junk := till.Backup(tree)
	s := m.Open()
	if _, err := s.Registry.RevokeDevice(t.Context(), m.Kit.Entropy, "till"); err != nil {
		t.Fatal(err)
	}
	s.Close()
	clienttest.Eventually(t, "the true snapshot is old enough", func() bool { return time.Now().After(old) })

	s = m.Synced()
	choice, err := s.Forget.Choose(t.Context(), forget.Forget{Policy: retention.Policy{Last: 1}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Requests.Request(t.Context(), choice.Unasked(), "", ident.PrivateKey{}); err != nil {
		t.Fatal(err)
	}
	m.CarryOut(s)
	m.Forget(s, m.Owner(), junk.ID())
	if got := clienttest.IDs(t, s); len(got) != 1 || got[0] != good.ID() {
		t.Errorf("left: %.8s, want only %.8s", got, good.ID())
	}
}

// TestGuardians: guardians on machines that know nothing but the vault's ID approve,
// and one of them vetoes.
func TestGuardians(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	var keys []guardian.Key
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) {
		for _, name := range []string{"anna", "ben", "cleo"} {
			k, err := guardian.Generate(name)
			if err != nil {
				t.Fatal(err)
			}
			keys = append(keys, k)
			c.Guardians = append(c.Guardians, k.Public())
		}
	})
	tree := makeTree(t, 25)
	first, second := m.Backup(tree), m.Backup(tree)
	s := m.Synced()
	if done := m.Forget(s, ident.PrivateKey{}, first.ID()); len(done) != 0 {
		t.Fatalf("carried out without approvals: %+v", done)
	}
	where := lookup.Lookup{Vault: s.Replica.Vault(), Bootstrap: n.Bootstrap()[1:2], Options: m.Options()}
	opine := func(k guardian.Key, stance ledger.Stance) requests.Case {
		t.Helper()
		v, err := visit.Open(t.Context(), where)
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		cases, err := v.Cases(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if kept, err := v.Opine(t.Context(), cases[0], stance, k.Approval); err != nil || kept != 4 {
			t.Fatalf("%s by %s: %d, %v", stance, k.Name, kept, err)
		}
		c, err := v.Case(t.Context(), cases[0].ID()[:8])
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	if k := opine(keys[0], ledger.Approve); k.State != ledger.StateRequested || k.Why != "1 of 2 approvals" {
		t.Errorf("one approval: %s, %s", k.State, k.Why)
	}
	if k := opine(keys[1], ledger.Approve); k.State != ledger.StatePassed {
		t.Errorf("two approvals: %s, %s", k.State, k.Why)
	}
	if done := m.CarryOut(s); len(done) != 1 {
		t.Fatalf("carried out: %+v", done)
	}
	if got := clienttest.IDs(t, s); len(got) != 1 || got[0] != second.ID() {
		t.Errorf("snapshots: %v", got)
	}
	m.Backup(tree)
	if _, err := s.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if done := m.Forget(s, ident.PrivateKey{}, second.ID()); len(done) != 0 {
		t.Fatalf("carried out without approvals: %+v", done)
	}
	opine(keys[0], ledger.Approve)
	opine(keys[1], ledger.Approve)
	if k := opine(keys[2], ledger.Veto); k.State != ledger.StateVetoed {
		t.Errorf("a veto: %s, %s", k.State, k.Why)
	}
	if done := m.CarryOut(s); len(done) != 0 || len(clienttest.IDs(t, s)) != 2 {
		t.Errorf("carried out after a veto: %+v", done)
	}
}

// TestReleasedMeanwhile: while a backup runs, the snapshot is released whose segments
// it counts on. It sends again what they hold, in the same run, and is whole.
func TestReleasedMeanwhile(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	tree := makeTree(t, 26)
	m.Backup(tree)
	extra := filepath.Join(tree, "extra")
	clienttest.WriteRandom(t, extra, 3<<20)
	gone := m.Backup(tree)
	aside := filepath.Join(t.TempDir(), "extra")
	for _, way := range [][2]string{{extra, aside}, {aside, extra}} {
		if err := os.Rename(way[0], way[1]); err != nil {
			t.Fatal(err)
		}
		if way[0] == extra {
			m.Backup(tree)
		}
	}
	release := func() {
		s := m.Synced()
		defer s.Close()
		if done := m.Forget(s, m.Owner(), gone.ID()); len(done) != 1 || done[0].Segments == 0 {
			t.Errorf("carried out: %+v", done)
		}
	}
	s := m.Open()
	if _, err := s.Begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	var once sync.Once
	r, err := backuprun.Run(t.Context(), s, backuprun.Backup{Paths: []string{tree}, Program: "test", Archive: archiver.Options{
		Progress: func(snapshot.Event) { once.Do(release) },
	}})
	if err != nil {
		t.Fatal(err)
	}
	if r.Snapshot.Stats.Added < 3<<20 {
		t.Errorf("%d bytes were sent again", r.Snapshot.Stats.Added)
	}
	s.Close()
	m.Restore("latest", tree)
	if h, err := check.Run(t.Context(), m.Synced(), check.Options{Trees: true}); err != nil || !h.Safe() {
		t.Errorf("after it: %+v, %v", h, err)
	}
}

// TestStreamReleasedMeanwhile: a stream cannot be read again. It makes no snapshot, says
// why, and the next run sends everything.
func TestStreamReleasedMeanwhile(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	data := make([]byte, 3<<20)
	rand.Read(data)
	m.Backup(makeTree(t, 27))
	stream := func(s *vault.Session, r io.Reader) (backuprun.Result, error) {
		t.Helper()
		if _, err := s.Begin(t.Context()); err != nil {
			t.Fatal(err)
		}
		return backuprun.Run(t.Context(), s, backuprun.Backup{Name: "dump", Stream: r, Program: "test"})
	}
	s := m.Open()
	gone, err := stream(s, bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	s.Close()
	s = m.Open()
	_, err = stream(s, io.MultiReader(bytes.NewReader(data), onRead(func() {
		other := m.Synced()
		defer other.Close()
		m.Forget(other, m.Owner(), gone.ID())
	})))
	if !errors.Is(err, backuprun.ErrReleased) {
		t.Fatalf("a stream that counts on what is released meanwhile: %v", err)
	}
	r, err := stream(s, bytes.NewReader(data))
	if err != nil || r.Snapshot.Stats.Added < int64(len(data)) {
		t.Errorf("the next run: %d bytes, %v", r.Snapshot.Stats.Added, err)
	}
}

// onRead is a stream without bytes that does something when it is read.
type onRead func()

func (f onRead) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

// TestStreamBuildsOnNothingThatMayGo: a request has passed and nobody has carried it out
// yet: a stream counts on nothing that it may take.
func TestStreamBuildsOnNothingThatMayGo(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(*vault.CreateOptions) {})
	data := make([]byte, 3<<20)
	rand.Read(data)
	m.Backup(makeTree(t, 28))
	s := m.Open()
	var last backuprun.Result
	for i := range 2 {
		if _, err := s.Begin(t.Context()); err != nil {
			t.Fatal(err)
		}
		var err error
		if last, err = backuprun.Run(t.Context(), s, backuprun.Backup{Name: "dump", Stream: bytes.NewReader(data), Program: "test"}); err != nil {
			t.Fatal(err)
		}
		if i > 0 {
			break
		}
		choice, err := s.Forget.Choose(t.Context(), forget.Forget{Refs: []string{last.ID()}})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Requests.Request(t.Context(), choice.Unasked(), "", m.Owner()); err != nil {
			t.Fatal(err)
		}
	}
	if last.Snapshot.Stats.Added < int64(len(data)) {
		t.Errorf("%d bytes were stored again", last.Snapshot.Stats.Added)
	}
	if done := m.CarryOut(s); len(done) != 1 || done[0].Segments == 0 {
		t.Errorf("carried out: %+v", done)
	}
}

// TestErased: when the trash time is over too, the bytes are gone from every node's
// disk, and what stays is whole.
func TestErased(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Trash = time.Second })
	tree := makeTree(t, 29)
	m.Backup(tree)
	extra := filepath.Join(tree, "extra")
	clienttest.WriteRandom(t, extra, 3<<20)
	gone := m.Backup(tree)
	if err := os.Remove(extra); err != nil {
		t.Fatal(err)
	}
	m.Backup(tree)
	before := bytesOnDisk(t, n)
	s := m.Synced()
	done := m.Forget(s, m.Owner(), gone.ID())
	if len(done) != 1 || done[0].Segments == 0 {
		t.Fatalf("carried out: %+v", done)
	}
	// Half of what is stored is parity: every segment of the file takes twice its size.
	clienttest.Eventually(t, "the nodes have erased what was released", func() bool { return bytesOnDisk(t, n) <= before-2*3<<20 })
	if h, err := check.Run(t.Context(), s, check.Options{ReadData: 1, Trees: true}); err != nil || !h.Safe() || h.Present != h.Shards {
		t.Errorf("what stays: %+v, %v", h, err)
	}
	s.Close()
	m.Restore("latest", tree)
}

// bytesOnDisk counts what all nodes' folders hold in large files: shards, in the trash
// or not.
func bytesOnDisk(t testing.TB, n *testnet.Network) (total int64) {
	t.Helper()
	for _, name := range n.Names() {
		err := filepath.WalkDir(n.NodeDir(name), func(path string, d os.DirEntry, err error) error {
			if errors.Is(err, os.ErrNotExist) {
				return nil // it has just been erased
			}
			if err != nil || d.IsDir() {
				return err
			}
			info, err := d.Info()
			if err == nil && filepath.Ext(path) != ".db" {
				total += info.Size()
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return total
}

func TestStrandedSnapshotsAreNamedTogether(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := clienttest.NewNetwork(t, 4, 4)
	m := clienttest.CreateWith(t, n, func(c *vault.CreateOptions) { c.Expiry = ledger.Expiry{After: 1, Newer: 3} })
	tree := t.TempDir()
	clienttest.WriteRandom(t, filepath.Join(tree, "file"), 100)
	before := []string{m.Backup(tree).ID(), m.Backup(tree).ID(), m.Backup(tree).ID()}
	mustChange(m, charters.Change{Rotate: true})
	m.Backup(tree)
	s := m.Synced()
	defer s.Close()
	for last, want := range map[int][]string{3: nil, 2: nil, 1: before} {
		c, err := s.Forget.Choose(t.Context(), forget.Forget{Policy: retention.Policy{Last: last}})
		if err != nil || len(c.Later) != 4-last || !slices.Equal(c.Stranded, want) {
			t.Errorf("keeping %d leaves %d for later, and strands %q: %v", last, len(c.Later), c.Stranded, err)
		}
	}
}
