//go:build slow

package commandtest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/ncruces/go-sqlite3"

	"holdfast"
	"holdfast/snapshot"
	"holdfast/snapshot/database"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
)

// order is a backup that each caller can make.
type order struct {
	paths       []string
	plainSQLite bool
	withoutDump string
}

// caller makes a backup that must end with an exit code, and returns what it has said.
type caller func(s *shoptest.Shop, o order, code int) string

func byCommand(s *shoptest.Shop, o order, code int) string {
	args := append([]string{"backup"}, o.paths...)
	if o.plainSQLite {
		args = append(args, "--sqlite=false")
	}
	if o.withoutDump != "" {
		args = append(args, "--without-dump", o.withoutDump)
	}
	_, said := s.Run(code, args...)
	return said
}

func byJob(s *shoptest.Shop, o order, code int) string {
	text := fmt.Sprintf("[jobs.files]\npaths = ['%s']\n", strings.Join(o.paths, "', '"))
	if o.plainSQLite {
		text += "sqlite = false\n"
	}
	if o.withoutDump != "" {
		text += fmt.Sprintf("without-dump = '%s'\n", o.withoutDump)
	}
	others, _ := os.ReadFile(s.Path("other-jobs")) // most rules have none
	put(s, inHome("holdfast.toml"), text+string(others))
	_, said := s.Run(code, "run", "files")
	return said
}

func byLibrary(s *shoptest.Shop, o order, code int) string {
	var mu sync.Mutex
	var said string
	v, err := holdfast.Open(s.Context(), "shop", &holdfast.Options{Warn: func(text string) {
		mu.Lock()
		defer mu.Unlock()
		said += text + "\n"
	}})
	s.Must(err)
	options := holdfast.BackupOptions{PlainSQLite: o.plainSQLite}
	if o.withoutDump != "" {
		options.WithoutDump = []string{o.withoutDump}
	}
	_, err = v.Backup(s.Context(), o.paths, &options)
	s.Must(v.Close())
	if want := map[int]error{3: holdfast.ErrIncomplete}[code]; !errors.Is(err, want) {
		s.Fatalf("the error is %v, and not %v", err, want)
	}
	return fmt.Sprint(said, err)
}

func TestEveryCallerFollowsEveryRule(t *testing.T) {
	rules := map[string]func(*shoptest.Shop, caller){
		"keys stay out":                    keysStayOut,
		"keys of other homes stay out":     keysOfOtherHomesStayOut,
		"the kit stays out":                kitStaysOut,
		"files of keys stay out":           keyFilesStayOut,
		"drops are named":                  dropsAreNamed,
		"settings travel":                  settingsTravel,
		"SQLite is copied":                 sqliteIsCopied,
		"a torn SQLite database fails":     tornSQLiteFails,
		"a torn server without dump fails": tornServerFails,
	}
	for rule, check := range rules {
		for name, backUp := range map[string]caller{"command": byCommand, "job": byJob, "library": byLibrary} {
			t.Run(rule+"/"+name, func(t *testing.T) { check(shoptest.New(t), backUp) })
		}
	}
}

func inHome(name ...string) string {
	return filepath.Join(os.Getenv(local.EnvHome), filepath.Join(name...))
}

func put(s *shoptest.Shop, path, content string) {
	s.Must(os.MkdirAll(filepath.Dir(path), 0o700))
	s.Must(os.WriteFile(path, []byte(content), 0o600))
}

// wantStored checks for some paths whether the latest snapshot has them.
func wantStored(s *shoptest.Shop, want map[string]bool) {
	s.Helper()
	list, _ := s.Run(0, "ls", "latest")
	for path, wanted := range want {
		if strings.Contains(list, path+"\n") != wanted {
			s.Errorf("%s is stored: %v", path, !wanted)
		}
	}
}

func latest(s *shoptest.Shop) snapshot.Snapshot {
	h, err := local.Home{}.OrDefault()
	s.Must(err)
	session, err := vault.Open(s.Context(), h, "shop", local.Options{}.WithDefaults())
	s.Must(err)
	defer session.Close()
	_, err = session.Replica.Sync(s.Context())
	s.Must(err)
	snap, err := session.Catalog.Resolve(s.Context(), "latest", catalog.Filter{})
	s.Must(err)
	return snap.Info
}

func keysStayOut(s *shoptest.Shop, backUp caller) {
	volume, letter := inHome("node", "volume", "book.db"), inHome("letter")
	put(s, volume, "shards")
	put(s, letter, "dear")
	s.Must(os.Symlink(inHome(), s.Path("link")))
	s.Has(backUp(s, order{paths: []string{inHome()}}, 0), "left out of this and later backups")
	wantStored(s, map[string]bool{letter: true, inHome("vaults"): false, inHome("node"): false})
	if said := backUp(s, order{paths: []string{inHome()}}, 0); strings.Contains(said, "later backups") {
		s.Errorf("the second backup says it again: %s", said)
	}
	backUp(s, order{paths: []string{s.Path("link")}}, 0)
	wantStored(s, map[string]bool{s.Path("link", "letter"): true, s.Path("link", "vaults"): false})
	backUp(s, order{paths: []string{inHome(), inHome("node")}}, 0)
	wantStored(s, map[string]bool{inHome("node", "volume"): true, inHome("vaults"): false})
}

// secondHome makes a home with this machine's profile, some keys and a letter.
func secondHome(s *shoptest.Shop, dir string) {
	put(s, dir+"/vaults/shop/profile", s.Read(inHome("vaults", "shop", "profile")))
	for _, name := range []string{"vaults/shop/s3-keys.toml", "offsite/shop/a.key", "node/key", "letter"} {
		put(s, filepath.Join(dir, name), "text")
	}
}

func keysOfOtherHomesStayOut(s *shoptest.Shop, backUp caller) {
	top := s.Path("users")
	home, alike, linked := top+"/s3", top+"/alike", top+"/linked"
	secondHome(s, home)
	put(s, alike+"/vaults/shop/profile", "of a bank")
	put(s, linked+"/network/plan", "cables")
	s.Must(os.Symlink(home+"/vaults", linked+"/vaults"))
	s.Has(backUp(s, order{paths: []string{top}}, 0), "left out of this and later backups", home+"/")
	wantStored(s, map[string]bool{
		home + "/vaults": false, home + "/offsite": false, home + "/node": false, home + "/letter": true,
		alike + "/vaults/shop/profile": true, linked + "/network/plan": true,
	})
	backUp(s, order{paths: []string{top, home + "/vaults"}}, 0)
	wantStored(s, map[string]bool{home + "/vaults/shop/profile": true, home + "/offsite": false})
}

func TestAListLeavesOutTheKeysOfOtherHomes(t *testing.T) {
	s := shoptest.New(t)
	home := s.Path("s3")
	secondHome(s, home)
	put(s, s.Path("list"), home+"/vaults/shop/profile\n"+home+"/letter\n")
	s.Run(0, "backup", "--files-from", s.Path("list"))
	wantStored(s, map[string]bool{home + "/vaults/shop/profile": false, home + "/letter": true})
}

func TestAnotherUsersProfileHidesOnlyHisOwnFiles(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	s := shoptest.New(t)
	shared := s.Path("shared")
	secondHome(s, shared)
	for _, name := range []string{"vaults", "vaults/shop", "vaults/shop/profile"} {
		s.Must(os.Chown(filepath.Join(shared, name), 4711, 4711))
	}
	s.Run(0, "backup", shared)
	wantStored(s, map[string]bool{shared + "/vaults": false, shared + "/offsite/shop/a.key": true, shared + "/node/key": true})
}

func kitStaysOut(s *shoptest.Shop, backUp caller) {
	kit, dir := s.Read(s.Kit), s.Path("papers")
	_, rest, _ := strings.Cut(kit, "phrase: ")
	words, _, _ := strings.Cut(rest, "\n")
	notes := func(lines int) string { return strings.Repeat("The copy is at the bank.\n", lines) }
	wide := "\xff\xfe" + strings.Join(strings.Split(kit, ""), "\x00") + "\x00"
	copies := map[string]string{
		"copy": kit, "page": s.Read(s.Kit + ".html"), "words": words + "\n", "noted": notes(3) + kit + notes(17), "named": "name: my shop\nphrase: unknown\n" + kit,
		"windows": strings.ReplaceAll(kit, "\n", "\r\n"), "mac": strings.ReplaceAll(kit, "\n", "\r"), "wide": wide,
		"mailed": strings.ReplaceAll(kit, "\n", "\n> "), "numbered": "1. " + strings.ReplaceAll(words, " ", "\n2. "),
		"logins": "bank,anna,secret\nholdfast,," + words, "a.pdf": "%PDF-1.4\n<</Title (holdfast shop)>>\x00 and the glyphs",
	}
	files := map[string]string{
		"typed": notes(21) + kit, "diary": notes(5000) + "The words are " + words + ", Anna says.\n",
		"export": strings.Repeat(`{"pin":"1234"},`, 50) + words, "b.pdf": "%PDF-1.4\n<</Title (holdfast shop costs)>>\x00 and the glyphs",
	}
	maps.Copy(files, copies)
	for name, content := range files {
		put(s, filepath.Join(dir, name), content)
	}
	typed := filepath.Join(dir, "typed")
	s.Has(backUp(s, order{paths: []string{dir, s.Kit}}, 0), dir+"/diary is backed up, and has the 24 words of this vault's kit", typed+" is backed up")
	stored := map[string]bool{s.Kit: false, dir + "/diary": true, typed: true, dir + "/export": true, dir + "/b.pdf": true}
	for name := range copies {
		stored[dir+"/"+name] = false
	}
	wantStored(s, stored)
	status, _ := s.Run(0, "status")
	for name := range files {
		hasText := name == "noted" || name == "named" || name == "logins"
		if strings.Contains(status, dir+"/"+name+" is not backed up") != hasText {
			s.Errorf("status names %s: %t", name, !hasText)
		}
	}

	s.Run(0, "vault", "paper", "--phrase-file", typed, "--page", dir+"/printed")
	backUp(s, order{paths: []string{dir, s.Kit}}, 0)
	wantStored(s, map[string]bool{typed: true, dir + "/printed": false, dir + "/diary": true})
	found, _ := s.Run(0, "doctor")
	s.Has(found, "the recovery kit is in 2 snapshots", "holdfast vault move")

	put(s, dir+"/later", "new")
	s.Run(0, "restore", "latest:"+dir, "--target", dir, "--delete")
	if local.Absent(dir+"/later") != nil || s.Read(dir+"/copy") != kit || s.Read(typed) != files["typed"] {
		s.Error("a restore with --delete has not removed exactly the new file")
	}
	put(s, dir+"/logins", "bank,anna,secret\n")
	if status, _ = s.Run(0, "status"); strings.Contains(status, dir+"/logins") {
		s.Error("status names a file that no longer has the words")
	}
	backUp(s, order{paths: []string{dir, s.Kit}}, 0)
	wantStored(s, map[string]bool{dir + "/logins": true})
}

func keyFilesStayOut(s *shoptest.Shop, backUp caller) {
	dir := s.Path("papers")
	h, err := local.Home{}.OrDefault()
	s.Must(err)
	profile, err := h.Load("shop")
	s.Must(err)
	pair, err := profile.PairText()
	s.Must(err)
	const keys = "[[key]]\nname = 'app'\nid = 'app'\nsecret = 'a-secret-of-the-test'\n"
	put(s, dir+"/standby", string(pair))
	put(s, dir+"/clients", keys)
	put(s, dir+"/notes", strings.Repeat("How the standby was set up.\n", 100)+string(pair))
	put(s, dir+"/manual", "Write this into the file:\n"+keys)
	s.Has(backUp(s, order{paths: []string{dir}}, 0), dir+"/standby", dir+"/clients")
	wantStored(s, map[string]bool{dir + "/standby": false, dir + "/clients": false, dir + "/manual": true, dir + "/notes": true})
	backUp(s, order{paths: []string{dir, dir + "/clients"}}, 0)
	wantStored(s, map[string]bool{dir + "/standby": false, dir + "/clients": true})
}

func settingsTravel(s *shoptest.Shop, backUp caller) {
	put(s, s.Path("shop", "order"), "tea")
	put(s, inHome("holdfast.toml"), fmt.Sprintf("[jobs.files]\npaths = ['%s']\n", s.Path("shop")))
	backUp(s, order{paths: []string{s.Path("shop")}}, 0)
	if latest(s).Settings.IsZero() {
		s.Error("the snapshot carries no settings")
	}
}

func openTill(s *shoptest.Shop) *sqlite3.Conn {
	put(s, s.Path("shop", "order"), "tea")
	c, err := sqlite3.Open(s.Path("shop", "till.db"))
	s.Must(err)
	s.Cleanup(func() { c.Close() })
	s.Must(c.Exec("PRAGMA synchronous=off; PRAGMA journal_mode=wal; CREATE TABLE sale(item); INSERT INTO sale VALUES (randomblob(9000))"))
	return c
}

func sqliteIsCopied(s *shoptest.Shop, backUp caller) {
	openTill(s)
	backUp(s, order{paths: []string{s.Path("shop")}}, 0)
	wantStored(s, map[string]bool{s.Path("shop", "till.db-wal"): false})
	copied, _ := s.Run(0, "dump", "latest:"+s.Path("shop", "till.db"))
	put(s, s.Path("copy.db"), copied)
	s.Must(database.Check(s.Context(), s.Path("copy.db")))
	if len(copied) < 9000 {
		s.Error("the copy lacks the sale that is only in the -wal")
	}
	backUp(s, order{paths: []string{s.Path("shop")}, plainSQLite: true}, 0)
	wantStored(s, map[string]bool{s.Path("shop", "till.db-wal"): true})
}

// keepWriting changes the first byte of a large file until the test ends, so that no pass reads it at rest.
func keepWriting(s *shoptest.Shop, path, start string) {
	put(s, path, start+strings.Repeat("data", 16<<20))
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	s.Must(err)
	ctx, stop := context.WithCancel(s.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		for ctx.Err() == nil {
			_, _ = f.WriteAt([]byte(start[:1]), 0) // a failure leaves the file at rest, and fails the test
		}
	})
	s.Cleanup(func() {
		stop()
		writer.Wait()
		f.Close()
	})
}

func tornSQLiteFails(s *shoptest.Shop, backUp caller) {
	till := s.Path("shop", "till.db")
	keepWriting(s, till, "SQLite format 3\x00")
	o := order{paths: []string{s.Path("shop")}, plainSQLite: true}
	s.Has(backUp(s, o, 3), "may be torn")
	if _, failed := latest(s).TornPaths(); len(failed) != 1 {
		s.Errorf("the snapshot records %q as torn", failed)
	}
	o.withoutDump = till
	backUp(s, o, 0)
}

func tornServerFails(s *shoptest.Shop, backUp caller) {
	for _, name := range []string{"PG_VERSION", "base/1/1", "global/pg_control"} {
		put(s, s.Path("shop", "db", name), "16")
	}
	o := order{paths: []string{s.Path("shop")}}
	keepWriting(s, s.Path("shop", "db", "log", "today"), "started")
	backUp(s, o, 0)
	keepWriting(s, s.Path("shop", "db", "pg_wal", "1"), "commit")
	s.Has(backUp(s, o, 3), "may be torn")
	backUp(s, order{paths: o.paths, withoutDump: s.Path("shop", "db")}, 0)

	dumper := s.Path("pg_dumpall")
	put(s, dumper, "#!/bin/sh\necho rows\n")
	s.Must(os.Chmod(dumper, 0o700))
	dump := "[jobs.dump]\ncommand = ['" + dumper + "']\nstdin-name = 'all.sql'\n"
	put(s, s.Path("other-jobs"), dump)
	put(s, inHome("holdfast.toml"), dump)
	backUp(s, o, 3) // that job has never succeeded
	s.Run(0, "run", "dump")
	backUp(s, o, 0)
}

func TestKeepRulesSpareTheSoundCopyOfATornDatabase(t *testing.T) {
	s := shoptest.New(t)
	till := s.Path("shop", "till.db")
	put(s, inHome("holdfast.toml"), fmt.Sprintf("[jobs.shop]\npaths = ['%s']\nsqlite = false\n", s.Path("shop")))
	put(s, till, "SQLite format 3\x00")
	s.Run(0, "run", "shop")
	keepWriting(s, till, "SQLite format 3\x00")
	s.Run(3, "run", "shop")
	_, said := s.Run(3, "run", "shop")
	s.Has(said, "holdfast config change shop --without-dump "+till)
	plan, _ := s.Run(0, "forget", "--keep-last", "1")
	s.Has(plan, "the newest with a sound copy")
	s.Run(0, "config", "change", "shop", "--without-dump", till)
	s.Run(0, "run", "shop")
}

func TestDoctorNamesTheCheckedRemovalAndALockingDump(t *testing.T) {
	s := shoptest.New(t)
	put(s, inHome("kit", "shop-kit.txt"), s.Read(s.Kit))
	program := s.Path("mysqldump")
	s.Must(os.WriteFile(program, []byte("#!/bin/sh\necho MySQL Community Server\n"), 0o700))
	put(s, inHome("holdfast.toml"), "[jobs.mysql]\ncommand = ['"+program+"', '--single-transaction']\nstdin-name = 'mysql.sql'\n")
	found, _ := s.Run(0, "doctor")
	s.Has(found, "holdfast vault paper --printed --vault shop", "job mysql takes a global lock", `add "--set-gtid-purged=OFF"`)
}
