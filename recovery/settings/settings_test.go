//go:build slow

package settings

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket/accesskeys"
	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/snapshot"
	"holdfast/vault/catalog"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// collected returns the settings of a file and of an access key with a secret, as they come out of a snapshot.
func collected(t *testing.T, text, secret string) (s Settings) {
	h := local.Home{Dir: t.TempDir()}
	file := filepath.Join(h.Dir, jobs.FileName)
	must(t, os.WriteFile(file, []byte(text), 0o600))
	d, err := jobs.OpenDraft(file)
	must(t, err)
	s.addFile(h, d, func(jobs.Job) bool { return true })
	must(t, accesskeys.Add(t.Context(), h.AccessKeyFile("shop"), accesskeys.Key{Name: "till", ID: "ID" + secret, Secret: secret}))
	must(t, s.addAccessKeys(h, "shop"))
	item, _, err := Encode(s)
	must(t, err)
	s, err = Decode(item)
	must(t, err)
	return s
}

func TestNoSecretTravelsUnasked(t *testing.T) {
	const secret = "s3cr3tw0rd"
	lines := []string{"dump -p%s", "PGPASSWORD=%s pg_dump", " \t curl https://a.example/%s", "'%s' x", "x=%s;run", "echo %s | run"}
	urls := []string{"https://a.example/%s", "https://u:%s@a.example/", "https://a.example?k=%s", "https://a.example/#%s"}
	words := []string{
		`"pg_dumpall", "--dbname=postgres://u:%s@db"`, `"pg_dumpall", "--host=/run password=%s"`, `"mysqldump", "--all-databases", "-p%s"`,
		`"env", "PW=%s", "pg_dumpall"`, `"runuser", "-u", "pg", "--", "pg_dumpall", "%s"`, `"sh", "-c", "%s"`,
	}
	r := rand.New(rand.NewPCG(seeded.Seed(t), 1))
	one := func(of []string) string { return fmt.Sprintf(of[r.IntN(len(of))], secret) }
	for range 60 {
		text := fmt.Sprintf("[notify]\nexec = %q\nwebhook = %q\n", one(lines), one(urls))
		text += fmt.Sprintf("[jobs.a]\ncommand = [%s]\nstdin-name = 'a.sql'\nbefore = %q\nafter = %q\nnotify.exec = %q\n", one(words), one(lines), one(lines), one(lines))
		for _, key := range []string{"webhook", "ping-start", "ping-success", "ping-failure"} {
			text += fmt.Sprintf("notify.%s = %q\n", key, one(urls))
		}
		if s := collected(t, text, secret); strings.Contains(fmt.Sprint(s), secret) || len(s.Jobs[0].Keys) != 9 || len(s.AccessKeys) != 1 {
			t.Fatalf("%s\ntravels as %+v", text, s)
		}
		asked := collected(t, OptIn+" = true\n"+text, secret)
		for _, k := range slices.Concat(asked.Notify, asked.Jobs[0].Keys) {
			if isURL := k.Name == "notify.webhook" || strings.Contains(k.Name, "ping"); k.Withheld != isURL {
				t.Fatalf("after the owner has asked: %+v", k)
			}
		}
	}
}

func TestGeneratedDumpsTravelWhole(t *testing.T) {
	s := collected(t, "[jobs.pg]\nstdin-name = 'pg.sql'\n"+
		"command = ['/usr/sbin/runuser', '-u', 'postgres', '--', '/usr/bin/pg_dumpall', '--no-password', '--host=/run/pg', '--port=5432']", "a-secret")
	want := Dump{Product: PostgreSQL, Program: "pg_dumpall", User: "postgres", Server: []string{"--host=/run/pg", "--port=5432"}}
	if got, ok := s.Jobs[0].Dump(); !ok || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestLogTravelsOnlyAsAFact(t *testing.T) {
	const job = "[jobs.a]\ncommand = ['mysqldump', '--all-databases', '$HOLDFAST_BASE_FLAGS']\nstdin-name = 'a.sql'\n" +
		"log = { client = 'mysql -ps3cr3t', folder = '/s3cr3t', key-file = '/s3cr3t.key', every = '1s' }\n"
	for _, text := range []string{job, OptIn + " = true\n" + job} {
		s := collected(t, text, "s3cr3tw0rd")
		if _, isDump := s.Jobs[0].Dump(); !isDump || !s.Jobs[0].HasLog() || strings.Contains(fmt.Sprint(s), "s3cr3t") {
			t.Errorf("%s\ntravels as %+v", text, s)
		}
	}
}

func TestWhatDoesNotFitIsCounted(t *testing.T) {
	s, r := Settings{Jobs: []Job{{Name: "shop", Keys: Keys{}.With("paths", "/srv")}}}, rand.New(rand.NewPCG(seeded.Seed(t), 2))
	for range 5000 {
		s.AccessKeys = append(s.AccessKeys, AccessKey{Name: fmt.Sprint(r.Uint64())})
	}
	item, _, err := Encode(s)
	must(t, err)
	got, err := Decode(item)
	if must(t, err); got.Omitted == 0 || len(got.Jobs) != 1 || int(got.Omitted)+len(got.AccessKeys) != 5000 {
		t.Errorf("%d jobs, %d keys, %d omitted", len(got.Jobs), len(got.AccessKeys), got.Omitted)
	}
}

func encoded(t testing.TB, s Settings) snapshot.Settings {
	item, _, err := Encode(s)
	must(t, err)
	return item
}

func withJob(name string) Settings {
	return Settings{Jobs: []Job{{Name: name, Keys: Keys{}.With("paths", "/srv")}}}
}

// FuzzDecode also checks that no item closes its snapshot.
func FuzzDecode(f *testing.F) {
	f.Add([]byte(encoded(f, withJob("shop"))))
	f.Add(wire.MustEncode(envelope{V: 2}))
	f.Add(wire.MustEncode(envelope{V: version, Deflate: deflate(make([]byte, 2*maxPlain))}))
	f.Add(wire.MustEncode(withJob("shop")))
	for _, item := range []string{"\x05", "\x40", "\x61x", "\x80", "\xa0"} {
		f.Add([]byte(item))
	}
	key := ident.NewPrivateKey([ident.SeedSize]byte{1})
	vault := ident.SumDagCBOR(nil)
	f.Fuzz(func(t *testing.T, p []byte) {
		for _, item := range [][]byte{p, wire.MustEncode(envelope{V: version, Deflate: deflate(p)})} {
			s, err := Decode(item)
			if err != nil && !errors.Is(err, ErrUnreadable) || err == nil && s.Check() != nil {
				t.Fatal(s, err)
			}
			if wire.Validate(item) != nil || len(item) > maxPlain {
				continue
			}
			signed, err := snapshot.SignSnapshot(key, snapshot.Snapshot{Vault: vault, Lane: key.Public(), Root: seal.ChunkID{1}, Refs: vault, Settings: item})
			if errors.Is(err, wire.ErrMalformed) { // nested too deeply for any field
				continue
			}
			must(t, err)
			if got, err := snapshot.VerifySnapshot(signed, key.Public(), vault); err != nil || !bytes.Equal(got.Settings, item) {
				t.Fatalf("the item %x closes its snapshot: %v", item, err)
			}
		}
	})
}

func TestMachines(t *testing.T) {
	var keys [3]ident.PublicKey
	for i := range keys {
		keys[i] = ident.NewPrivateKey([ident.SeedSize]byte{byte(i + 1)}).Public()
	}
	var all []catalog.Snapshot
	add := func(device int, item snapshot.Settings) *snapshot.Snapshot {
		n := int64(len(all) + 1)
		all = append(all, catalog.Snapshot{
			Open: true, Link: history.Link{Entry: ledger.Entry{Lane: keys[device], Height: n, Kind: ledger.KindSnapshot, Source: [16]byte{1}}, Time: time.Unix(n, 0)},
			Info: snapshot.Snapshot{Paths: [][]byte{[]byte("/db.sql")}, Stats: snapshot.Stats{Files: 1}, Tags: []string{"job:db"}, Settings: item},
		})
		return &all[n-1].Info
	}
	expect := func(want string) {
		t.Helper()
		var got []string
		for _, m := range Machines(all) {
			got = append(got, fmt.Sprint(slices.Index(keys[:], m.Device), ":", m.Jobs[0].Name, m.Jobs[0].Stream()))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q, want %s", got, want)
		}
	}
	add(0, nil)
	expect("0:dbdb.sql")
	add(0, encoded(t, withJob("old")))
	add(0, encoded(t, withJob("new")))
	add(0, snapshot.Settings("\x05"))
	add(0, nil)
	expect("0:new")
	add(1, encoded(t, withJob("forged"))).Carried = &snapshot.Carried{Lane: keys[0], From: "x", Time: snapshot.Time{6}}
	expect("0:new")
	next := withJob("next")
	next.Succeeds = keys[:1]
	add(2, encoded(t, next))
	expect("2:next")
	add(0, nil)
	expect("0:new 2:next")
}
