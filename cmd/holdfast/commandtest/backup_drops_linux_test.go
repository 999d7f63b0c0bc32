//go:build slow

package commandtest

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/testnet/stories/shoptest"
)

// putOld writes a file whose date is a year back, so that a backup trusts it.
func putOld(s *shoptest.Shop, path, content string) {
	put(s, path, content)
	then := time.Date(2020, 5, 1, 12, 0, 0, 5, time.UTC)
	s.Must(os.Chtimes(path, then, then))
}

func wantUnsaid(s *shoptest.Shop, said string, parts ...string) {
	s.Helper()
	for _, part := range parts {
		if strings.Contains(said, part) {
			s.Errorf("the backup speaks of %q: %s", part, said)
		}
	}
}

func dropsAreNamed(s *shoptest.Shop, backUp caller) {
	dir := s.Path("home")
	for _, name := range []string{"photos/a", "moved/a", "deleted/a", "letter", "tagged"} {
		put(s, dir+"/"+name, name)
	}
	putOld(s, dir+"/scan", "the first bytes")
	putOld(s, dir+"/dump.sql", "-- PostgreSQL database dump\nCREATE TABLE a (b int);\n")
	all := order{paths: []string{dir}}
	backUp(s, all, 0)

	s.Must(os.Rename(dir+"/photos", s.Path("second-disk")))
	s.Must(os.Symlink(s.Path("second-disk"), dir+"/photos"))
	s.Must(os.Rename(dir+"/moved", dir+"/inside"))
	s.Must(os.Symlink("inside", dir+"/moved"))
	s.Must(os.RemoveAll(dir + "/deleted"))
	putOld(s, dir+"/scan", "the other bytes")
	putOld(s, dir+"/dump.sql", "-- PostgreSQL database dump\nCREATE TABLE c (d int);\n")
	said := backUp(s, all, 0)
	s.Has(said, dir+"/photos is no longer backed up: it has become a link to ", dir+"/scan has other bytes under the same size and date")
	wantUnsaid(s, said, "/moved", "/deleted", "/dump.sql", "/photos/a")

	s.Run(0, "news", "--seen")
	putOld(s, dir+"/scan", "the third bytes")
	wantUnsaid(s, backUp(s, all, 0), "no longer", "other bytes")
}

func TestEachReasonOfADropIsNamedOnce(t *testing.T) {
	for _, rights := range []string{"full", "append"} {
		t.Run(rights, func(t *testing.T) {
			s := shoptest.New(t)
			if rights != "full" {
				s.On("till")
				s.Run(0, "vault", "join", "--phrase-file", s.Kit, "--rights", rights, "--device", "till")
			}
			dir := s.Path("home")
			for _, name := range []string{"accounts", "cache/a", "cache/b", "listed", "logs/kept/a", "logs/a"} {
				put(s, dir+"/"+name, "small")
			}
			for i := range 30 {
				put(s, fmt.Sprintf("%s/stay/%d", dir, i), "small")
			}
			s.Must(os.Mkdir(dir+"/empty", 0o700))
			args := []string{"backup", dir, dir + "/logs/kept", "--exclude-larger-than", "100", "--exclude-if-present", ".skip", "--ignore-file", ".ignore"}
			s.Run(0, args...)

			put(s, dir+"/accounts", strings.Repeat("large", 100))
			put(s, dir+"/never-stored", strings.Repeat("large", 100))
			put(s, dir+"/cache/.skip", "")
			put(s, dir+"/empty/.skip", "")
			put(s, dir+"/.ignore", "listed\n")
			args = append(args, "--exclude", "logs")
			_, said := s.Run(0, args...)
			const gone = " is no longer backed up: "
			s.Has(said, "/accounts"+gone+"--exclude-larger-than", "/cache"+gone+"it has the file .skip", "/listed"+gone+"pattern listed in", "/logs"+gone+"pattern logs")
			wantUnsaid(s, said, "never-stored", "/empty", "/cache/a", "/logs/kept is")

			_, said = s.Run(0, append(args, "--force")...)
			wantUnsaid(s, said, gone)
			_, said = s.Run(0, append(args, "--exclude", "stay/[12]?")...)
			s.Has(said, "/stay/10"+gone, "10 more paths dropped out")
		})
	}
}

func TestAJobSendsDropsUnlessItsOwnPatternIsTheReason(t *testing.T) {
	s := shoptest.New(t)
	dir, told := s.Path("home"), s.Path("told")
	for _, name := range []string{"home/accounts/a", "home/film", "home/letter", "other/letter", "told"} {
		put(s, s.Path(name), "small")
	}
	run := func(job, keys string) string {
		text := fmt.Sprintf("[notify]\nexec = 'cat >>%s'\n[jobs.%s]\nexclude-if-present = ['.skip']\n%s\n", told, job, keys)
		put(s, inHome("holdfast.toml"), text)
		_, said := s.Run(0, "run", job)
		return said
	}
	paths := fmt.Sprintf("paths = ['%s']\n", dir)
	run("all", fmt.Sprintf("paths = ['%s', '%s']", dir, s.Path("other")))
	s.Has(run("all", paths), "/other is no longer backed up: it is no longer among the job's paths")
	s.Has(run("hourly", paths+"exclude = ['film']"), "/film is no longer backed up")
	run("all", paths)
	wantUnsaid(s, run("hourly", paths+"exclude = ['film']")+s.Read(told), "no longer", "left_out")

	put(s, dir+"/accounts/.skip", "")
	run("all", paths)
	run("all", paths)
	if sent := s.Read(told); strings.Count(sent, `"kind":"left_out"`) != 1 || !strings.Contains(sent, "/accounts (it has the file .skip)") {
		t.Errorf("the route has got %s", sent)
	}
}

func TestLinksToOutsideFoldersAreNamed(t *testing.T) {
	s := shoptest.New(t)
	home := s.Path("home")
	put(s, home+"/shop/releases/v2/prices", "tea")
	put(s, s.Path("disk", "photos", "a"), "photo")
	for name, target := range map[string]string{"photos": s.Path("disk", "photos"), "shop/current": "releases/v2", "system": "/usr", "top": "/"} {
		s.Must(os.Symlink(target, home+"/"+name))
	}
	said, _ := s.Run(0, "setup", home, "--yes", "--no-schedule", "--no-notify")
	s.Has(said, "NOT backed up", "holdfast setup "+home+"/photos")
	wantUnsaid(s, said, "/current", "/system", "/top")
	found, _ := s.Run(0, "doctor")
	s.Has(found, "stores only the link "+home+"/photos", "--add-path "+home+"/photos")

	s.Run(0, "config", "change", "home", "--add-path", home+"/photos")
	s.Run(0, "run", "home")
	wantStored(s, map[string]bool{home + "/photos/a": true})
	found, _ = s.Run(0, "doctor")
	wantUnsaid(s, found, "only the link")

	through := home + "/shop/current/prices"
	s.Run(0, "history", through)
	s.Run(0, "restore", "latest:"+through, "--target", s.Path("back")+"/")
	dumped, _ := s.Run(0, "dump", "latest:"+through)
	if dumped != "tea" || s.Read(s.Path("back", "prices")) != "tea" {
		t.Errorf("the file behind the link is %q", dumped)
	}
}
