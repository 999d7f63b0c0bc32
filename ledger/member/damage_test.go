package member_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// A disk that has damaged both the memory of votes and the charter under which they were
// given: when the charter comes again from another member, this one does not vote again under
// the key in it.
func TestVotesUnderADamagedCharter(t *testing.T) {
	t.Parallel()
	for _, damaged := range []string{"1", "2", "2.link"} {
		w := newWorld(t, 4)
		lane := w.device("laptop")
		link := w.succeed(w.renewal(0, 1, 2, 3), false, 0, 1, 2, 3)
		must(w.propose(0, lane.Snapshot("one", 1)))
		mustNot(t, w.stores[0].Close())
		mustNot(t, os.Truncate(filepath.Join(w.dirs[0], database), 0))
		mustNot(t, os.Truncate(filepath.Join(w.dirs[0], w.id().Hex(), "charter", damaged), 10))
		cfg := config(w.dirs[0], w.vault, 0)
		must(member.Rebuild(cfg))
		w.stores[0] = open(t, cfg)
		if _, err := w.stores[0].Accept(w.vault.Signed); err == nil {
			for _, l := range must(w.stores[1].Links(w.id(), w.owner.Key.Public(), 1, 10)) {
				one := must(ledger.ParseLink(l))
				one.Body = must(w.stores[1].Body(w.id(), must(ledger.VerifyEntry(one.Entry)).Body))
				_ = w.stores[0].Adopt(w.id(), ident.PublicKey{}, one)
			}
			_ = w.stores[0].Adopt(w.id(), ident.PublicKey{}, link)
		}
		if _, err := w.propose(0, lane.Snapshot("another one at its place", 1)); err == nil {
			t.Errorf("charter/%s is damaged: a second vote at one place", damaged)
		}
	}
}

// A damaged file of a vote key stops nothing but the votes under it. Once the member has said
// that they are lost, the file is gone.
func TestDamagedVoteKey(t *testing.T) {
	t.Parallel()
	t.Run("cut", func(t *testing.T) { damageVoteKey(t, 10) })
	t.Run("too long", func(t *testing.T) { damageVoteKey(t, 4096) })
}

func damageVoteKey(t *testing.T, size int64) {
	w := newWorld(t, 4)
	lane := w.device("laptop")
	w.succeed(w.renewal(0, 1, 2, 3), false, 0, 1, 2, 3)
	mustNot(t, w.stores[0].Close())
	files := must(filepath.Glob(filepath.Join(w.dirs[0], "keys", strings.Repeat("?", 64))))
	if len(files) != 1 {
		t.Fatalf("%d keys", len(files))
	}
	mustNot(t, os.Truncate(files[0], size))
	w.stores[0] = open(t, config(w.dirs[0], w.vault, 0))
	if _, lost := w.stores[0].VotesLost(w.id()); !lost {
		t.Error("it does not say that its votes are lost")
	}
	if _, err := w.propose(0, lane.Snapshot("one", 1)); !errors.Is(err, ledger.ErrNotMember) {
		t.Errorf("it answers %v", err)
	}
	must(w.stores[0].Loss(w.id(), w.nonce(0)))
	if _, err := os.Stat(files[0]); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the key is still there: %v", err)
	}
}

// A damaged page that is met when the database is opened ends no program: the database is made
// again from the files.
func TestDamagedPage(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	lane := w.device("laptop")
	for i := range 3 {
		w.run(lane, lane.Snapshot(fmt.Sprint(i), 3))
	}
	mustNot(t, w.stores[0].Close())
	cfg := config(w.dirs[0], w.vault, 0)
	path := filepath.Join(w.dirs[0], database)
	sound, opened := must(os.ReadFile(path)), must(os.ReadFile(filepath.Join(w.dirs[0], "opened")))
	page, found := os.Getpagesize(), 0
	for at := 2 * page; at < len(sound) && found < 3; at += page {
		mustNot(t, os.WriteFile(filepath.Join(w.dirs[0], "opened"), opened, 0o600))
		mustNot(t, os.Remove(path))
		mustNot(t, os.WriteFile(path, slices.Concat(sound[:at], make([]byte, page), sound[at+page:]), 0o600))
		s, err := member.Open(cfg)
		if err == nil {
			mustNot(t, s.Close())
			continue
		}
		if found++; !errors.Is(err, member.ErrNoIndex) {
			t.Errorf("page %d: %v", at/page, err)
		}
	}
	if found == 0 {
		t.Error("no damaged page was read")
	}
	must(member.Rebuild(cfg))
	w.stores[0] = open(t, cfg)
}

// A sound database passes, whatever is in it, when the program was killed.
func TestKilledMemberIsSound(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	lane := w.device("laptop")
	w.run(lane, lane.Snapshot("certified, and in no file yet", 1))
	must(w.propose(0, lane.Snapshot("one", 1)))
	dir := t.TempDir()
	mustNot(t, os.CopyFS(dir, os.DirFS(w.dirs[0])))
	killed := open(t, config(dir, w.vault, 0))
	other := lane.Snapshot("another one at its place", 1)
	_, err := killed.Propose(w.id(), other.Proposal, other.Signed, other.Body)
	wantErr(t, err, member.ErrLocked)
}

// One wrong byte of a charter in the database costs votes, if the charter beside it is sound.
// If that does not verify either, the program may be wrong, and nothing is given up.
func TestDamagedCharterInDatabase(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	w.succeed(w.renewal(0, 1, 2, 3), false, 0, 1, 2, 3)
	mustNot(t, w.stores[0].Close())
	cfg := config(w.dirs[0], w.vault, 0)
	path, file := filepath.Join(w.dirs[0], database), filepath.Join(w.dirs[0], w.id().Hex(), "charter", "2.link")
	link := must(os.ReadFile(file))
	content := must(os.ReadFile(path))
	if !bytes.Contains(content, link[:1000]) {
		t.Fatal("the charter is not in the database")
	}
	wrong := bytes.Clone(link[:1000])
	wrong[900] ^= 1
	mustNot(t, os.WriteFile(path, bytes.ReplaceAll(content, link[:1000], wrong), 0o600))
	mustNot(t, os.WriteFile(file, link[:1000], 0o600))
	if _, err := member.Open(cfg); err == nil || errors.Is(err, member.ErrNoIndex) {
		t.Errorf("no charter verifies: %v", err)
	}
	mustNot(t, os.WriteFile(file, link, 0o600))
	if _, err := member.Open(cfg); !errors.Is(err, member.ErrNoIndex) {
		t.Errorf("the charter beside it is sound: %v", err)
	}
	must(member.Rebuild(cfg))
	w.stores[0] = open(t, cfg)
}
