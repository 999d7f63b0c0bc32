//go:build slow

package commandtest

import (
	"os"
	"strings"
	"testing"

	"holdfast/testnet/stories/shoptest"
)

func TestEachReaderKnowsOfATornDatabase(t *testing.T) {
	s := shoptest.New(t)
	shop, till, prices := s.Path("shop"), s.Path("shop", "till.db"), s.Path("shop", "prices")
	backUp := func(code int) string {
		s.Run(code, "backup", shop, "--sqlite=false")
		list, _ := s.Run(0, "snapshots", "--last")
		return list[:8]
	}
	isAbsent := func(path string) bool {
		_, err := os.Lstat(path)
		return err != nil
	}
	put(s, till, "SQLite format 3\x00")
	put(s, prices, "old")
	sound := backUp(0)
	s.Run(0, "restore", "latest:"+shop, "--target", s.Path("mirror"))
	put(s, prices, "newer")
	keepWriting(s, till, "SQLite format 3\x00")
	torn := backUp(3)

	for _, args := range [][]string{{"snapshots"}, {"history", till}} {
		if list, _ := s.Run(0, args...); strings.Count(list, "  torn\n") != 1 {
			t.Errorf("%s prints:\n%s", args[0], list)
		}
	}
	hits, said := s.Run(0, "find", "till.db", "--json")
	s.Has(hits, `"flaws":["torn_database"]`)
	s.Has(said, "the last sound one is "+sound)

	_, said = s.Run(3, "dump", "latest:"+shop, "--target", s.Path("shop.tar"))
	s.Has(said, "name the last sound snapshot, "+sound)
	if !isAbsent(s.Path("shop.tar")) {
		t.Error("the dump was written")
	}
	s.Run(0, "dump", "latest:"+prices)
	_, said = s.Run(0, "dump", torn+":"+till, "--target", s.Path("named.db"))
	s.Has(said, "may be torn")

	_, said = s.Run(3, "restore", "latest:"+shop, "--target", s.Path("mirror"), "--delete")
	s.Has(said, "till.db stays as it is", "the last sound one is "+sound)
	if s.Read(s.Path("mirror", "prices")) != "newer" || s.Read(s.Path("mirror", "till.db")) != "SQLite format 3\x00" {
		t.Error("the restore has held back more or less than the database")
	}
	s.Run(0, "restore", "latest:"+shop, "--target", s.Path("rest"), "--exclude", "till.db")

	s.Must(os.Rename(shop, s.Path("burnt")))
	s.On("new")
	out, said := s.Run(3, "recover", "--phrase-file", s.Kit, "--target", s.Path("back"), "--put-back", shop)
	s.Has(out+said, "not put back", "the last sound one is "+sound)
	if isAbsent(prices) || !isAbsent(till) {
		t.Errorf("the recovery has put back more or less than the prices:\n%s", out)
	}
}

func TestADumpThatBreaksOffIsTorn(t *testing.T) {
	const cut = "--\n-- PostgreSQL database dump\n--\nCOPY sale FROM stdin;\n1\n"
	s := shoptest.New(t)
	job := "[jobs.dump]\ncommand = ['sh', '-c', 'cat " + s.Path("out") + " # pg_dump']\nstdin-name = 'shop.sql'\n"
	put(s, inHome("holdfast.toml"), job)
	put(s, s.Path("out"), cut+"-- PostgreSQL database dump complete\n")
	s.Run(0, "run", "dump")
	list, _ := s.Run(0, "snapshots", "--last")
	sound := list[:8]

	put(s, s.Path("out"), cut)
	_, said := s.Run(3, "run", "dump")
	s.Has(said, "lacks its closing line", "config change dump --without-dump /shop.sql")
	_, said = s.Run(3, "dump", "latest:/shop.sql")
	s.Has(said, "name the last sound snapshot, "+sound)
	list, _ = s.Run(0, "snapshots")
	s.Has(list, sound, "  torn\n")

	s.Run(0, "config", "change", "dump", "--without-dump", "/shop.sql")
	s.Run(0, "run", "dump")
	if got, _ := s.Run(0, "dump", "latest:/shop.sql"); got != cut {
		t.Errorf("the accepted dump is %q", got)
	}
	s.Run(0, "put", s.Path("out"))
}
