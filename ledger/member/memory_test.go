package member_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

const database = "member.db"

// One row for each state in which the memory of votes can be found. Only the member's own,
// which is no older than its files, lets it vote on.
func TestMemoryOfVotes(t *testing.T) {
	t.Parallel()
	other := newWorld(t, 1)
	mustNot(t, other.stores[0].Close())
	foreign := must(os.ReadFile(filepath.Join(other.dirs[0], database)))
	for name, row := range map[string]struct {
		change func(whole, older []byte) []byte // what the database is instead
		lost   bool
	}{
		"whole":                   {func(whole, _ []byte) []byte { return whole }, false},
		"missing":                 {func([]byte, []byte) []byte { return nil }, true},
		"empty":                   {func([]byte, []byte) []byte { return []byte{} }, true},
		"nothing written yet":     {func([]byte, []byte) []byte { return blank(t) }, true},
		"cut":                     {func(whole, _ []byte) []byte { return whole[:len(whole)/2] }, true},
		"damaged":                 {func(whole, _ []byte) []byte { return make([]byte, len(whole)) }, true},
		"another node's":          {func([]byte, []byte) []byte { return foreign }, true},
		"older than its files":    {func(_, older []byte) []byte { return older }, true},
		"older, of an open store": {func(_, _ []byte) []byte { return nil }, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 4)
			lane := w.device("laptop")
			path := filepath.Join(w.dirs[0], database)
			running := must(os.ReadFile(path))
			w.reopen(0)
			older := must(os.ReadFile(path))
			step := lane.Snapshot("one", 1)
			must(w.propose(0, step))
			mustNot(t, w.stores[0].Close())
			content := row.change(must(os.ReadFile(path)), older)
			if name == "older, of an open store" {
				content = running
			}
			mustNot(t, os.Remove(path))
			if content != nil {
				mustNot(t, os.WriteFile(path, content, 0o600))
			}
			cfg := config(w.dirs[0], w.vault, 0)
			s, err := member.Open(cfg)
			if row.lost != errors.Is(err, member.ErrNoIndex) || !row.lost && err != nil {
				t.Fatalf("opened with %v", err)
			}
			if row.lost {
				must(member.Rebuild(cfg))
				s = must(member.Open(cfg))
			}
			w.stores[0] = s
			t.Cleanup(func() { s.Close() })
			_, err = w.propose(0, lane.Snapshot("another one at its place", 1))
			if want := map[bool]error{true: member.ErrForgotten, false: member.ErrLocked}[row.lost]; !errors.Is(err, want) {
				t.Errorf("a second vote at one place: %v, want %v", err, want)
			}
			if _, err := os.Stat(path + ".lost"); row.lost && content != nil && errors.Is(err, fs.ErrNotExist) {
				t.Error("the database was not put aside")
			}
		})
	}
}

// A copy of a running member's database is put back after a crash.
func TestCopyOfARunningDatabase(t *testing.T) {
	t.Parallel()
	w := newCourt(t)
	older := must(os.ReadFile(filepath.Join(w.dirs[0], database)))
	must(w.propose(0, w.snapshot(w.lane, "one", 1)))
	w.wait(day)
	mustNot(t, errors.Join(w.stores[0].Outdate(), w.stores[0].Settle()))
	crashed, restored := t.TempDir(), t.TempDir()
	mustNot(t, errors.Join(os.CopyFS(crashed, os.DirFS(w.dirs[0])), os.CopyFS(restored, os.DirFS(w.dirs[0]))))
	open(t, config(crashed, w.vault, 0))
	mustNot(t, os.WriteFile(filepath.Join(restored, database), older, 0o600))
	_, err := member.Open(config(restored, w.vault, 0))
	wantErr(t, err, member.ErrNoIndex)
}

// A record that cannot be decoded costs no votes until the operator moves the database away.
func TestUnreadableRecord(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	mustNot(t, w.stores[0].Close())
	path, id, cfg := filepath.Join(w.dirs[0], database), w.vault.ID().Bytes(), config(w.dirs[0], w.vault, 0)
	db := must(bolt.Open(path, 0o600, nil))
	mustNot(t, errors.Join(db.Update(func(tx *bolt.Tx) error {
		return tx.Bucket(id).Bucket([]byte("releases")).Put(id, []byte{0xff})
	}), db.Close()))
	if _, err := member.Open(cfg); !errors.Is(err, member.ErrUnreadable) || errors.Is(err, member.ErrNoIndex) {
		t.Fatalf("opened with %v", err)
	}
	mustNot(t, os.Remove(path))
	_, err := member.Open(cfg)
	wantErr(t, err, member.ErrNoIndex)
	must(member.Rebuild(cfg))
	if w.stores[0] = open(t, cfg); len(w.stores[0].All()) != 1 {
		t.Error("the vault is not rebuilt")
	}
}

// blank is a database that was made by a process that was killed at once.
func blank(t *testing.T) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), database)
	db, err := bolt.Open(path, 0o600, nil)
	mustNot(t, err)
	mustNot(t, db.Close())
	return must(os.ReadFile(path))
}

// A new member whose first start was cut short begins anew: it has voted for nothing.
func TestFirstStartCutShort(t *testing.T) {
	t.Parallel()
	v := ledgertest.NewVault("first", 4)
	for name, content := range map[string][]byte{"empty": {}, "blank": blank(t)} {
		cfg := config(t.TempDir(), v, 0)
		mustNot(t, os.WriteFile(filepath.Join(cfg.Dir, database), content, 0o600))
		if _, err := open(t, cfg).Accept(v.Signed); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Two machines that use copies of one folder: as soon as one is shown what the other has
// voted for, it signs nothing more.
func TestCopiedTwice(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	lane := w.device("laptop")
	mustNot(t, w.stores[0].Close())
	dir := t.TempDir()
	mustNot(t, os.CopyFS(dir, os.DirFS(w.dirs[0])))
	w.stores[0] = open(t, config(w.dirs[0], w.vault, 0))
	copied := open(t, config(dir, w.vault, 0))
	step := lane.Snapshot("one", 1)
	cert := w.votes(step, 0, 1, 2)
	_, err := copied.Certify(w.id(), cert)
	wantErr(t, err, member.ErrForgotten)
	_, err = copied.Propose(w.id(), step.Proposal, step.Signed, step.Body)
	wantErr(t, err, member.ErrForgotten)
}

// A disk on which no file can be made lets a member start, and vote by what it knows. Here a
// folder stands where the file beside the database would be.
func TestStartsWhereNothingCanBeWrittenBeside(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	lane := w.device("laptop")
	step := lane.Snapshot("one", 1)
	must(w.propose(0, step))
	mustNot(t, w.stores[0].Close())
	opened := filepath.Join(w.dirs[0], "opened")
	mustNot(t, os.Remove(opened))
	mustNot(t, os.MkdirAll(filepath.Join(opened, "x"), 0o700))
	w.stores[0] = open(t, config(w.dirs[0], w.vault, 0))
	must(w.propose(0, step))
	_, err := w.propose(0, lane.Snapshot("another one at its place", 1))
	wantErr(t, err, member.ErrLocked)
}

// If only the keys are left of a member's folder, they sign nothing more.
func TestKeysDoNotOutliveTheDatabase(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	must(c.stores[0].Key(ident.CID{}, [16]byte{1}, ""))
	mustNot(t, c.stores[0].Close())
	mustNot(t, errors.Join(os.Remove(filepath.Join(c.dirs[0], database)), os.RemoveAll(filepath.Join(c.dirs[0], c.id().Hex()))))
	c.stores[0] = open(t, c.config(0))
	if n := c.keys(0); n != 0 {
		t.Errorf("%d keys are left", n)
	}
}

// The database is damaged, and the folder of a vault is lost with it. Its vote key is left.
func TestKeysDoNotOutliveTheirVault(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	first := w.vault.Signed
	lane := w.device("laptop")
	w.succeed(w.renewal(0, 1, 2, 3), false, 0, 1, 2, 3)
	must(w.propose(0, lane.Snapshot("one", 1)))
	mustNot(t, w.stores[0].Close())
	mustNot(t, errors.Join(os.Truncate(filepath.Join(w.dirs[0], database), 100), os.RemoveAll(filepath.Join(w.dirs[0], w.id().Hex()))))
	cfg := config(w.dirs[0], w.vault, 0)
	_, err := member.Open(cfg)
	wantErr(t, err, member.ErrNoIndex)
	must(member.Rebuild(cfg))
	w.stores[0] = open(t, cfg)

	must(w.stores[0].Key(w.id(), ledger.KeyNonce(w.vault.Charter.CID()), ""))
	must(w.stores[0].Accept(first))
	for _, p := range must(w.stores[1].Links(w.id(), w.vault.Charter.Owner, 1, 10)) {
		l := must(ledger.ParseLink(p))
		l.Body = must(w.stores[1].Body(w.id(), must(ledger.VerifyEntry(l.Entry)).Body))
		mustNot(t, w.stores[0].Adopt(w.id(), ident.PublicKey{}, l))
	}
	_, err = w.propose(0, lane.Snapshot("another one at its place", 1))
	wantErr(t, err, ledger.ErrNotMember)
}

// The database is lost with every file of the newest charter. Its key then looks like a pending one.
func TestKeysDoNotOutliveTheirCharter(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 4)
	lane := w.device("laptop")
	w.succeed(w.renewal(0, 1, 2, 3), false, 0, 1, 2, 3)
	must(w.propose(0, lane.Snapshot("one", 1)))
	mustNot(t, w.stores[0].Close())
	charter := filepath.Join(w.dirs[0], w.id().Hex(), "charter", "2")
	mustNot(t, errors.Join(os.Remove(charter), os.Remove(charter+".link")))
	cfg := config(w.dirs[0], w.vault, 0)
	must(member.Rebuild(cfg))
	w.stores[0] = open(t, cfg)

	for _, p := range must(w.stores[1].Successions(w.id(), 2)) {
		mustNot(t, w.stores[0].Adopt(w.id(), ident.PublicKey{}, must(ledger.ParseLink(p))))
	}
	_, err := w.propose(0, lane.Snapshot("another one at its place", 1))
	wantErr(t, err, ledger.ErrNotMember)
}

// The vote key of the node's certificate is not destroyed with the ledgers, and a first charter may name it.
func TestCertifiedKeyDoesNotOutliveItsVotes(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(cfg member.Config, vault string){
		"database and first charter": func(cfg member.Config, vault string) {
			mustNot(t, os.Truncate(filepath.Join(vault, "charter", "1"), 10))
			must(member.Rebuild(cfg))
		},
		"database and folder": func(cfg member.Config, vault string) {
			mustNot(t, errors.Join(os.Remove(filepath.Join(cfg.Dir, database)), os.RemoveAll(vault)))
			mustNot(t, must(member.Open(cfg)).Close())
		},
	} {
		w := newWorld(t, 4)
		w.device("laptop")
		mustNot(t, w.stores[0].Close())
		cfg := config(w.dirs[0], w.vault, 0)
		later := cfg.Now().Add(time.Hour)
		cfg.Now = func() time.Time { return later }
		lose(cfg, filepath.Join(w.dirs[0], w.id().Hex()))
		s := open(t, cfg)
		w.stores[0] = s

		if _, err := s.Accept(w.vault.Signed); !errors.Is(err, member.ErrForgotten) {
			t.Errorf("%s: accept: %v", name, err)
		}
		nonce := ledger.KeyNonce(w.id())
		must(s.Key(w.id(), nonce, ""))
		must(s.Accept(w.vault.Signed))
		if _, err := s.Heads(w.id(), nonce); !errors.Is(err, member.ErrForgotten) {
			t.Errorf("%s: heads: %v", name, err)
		}
		if _, err := s.Loss(w.id(), nonce); err != nil {
			t.Errorf("%s: loss: %v", name, err)
		}
	}
}
