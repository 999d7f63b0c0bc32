//go:build slow

package commandtest

import (
	"os"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/testnet/stories/shoptest"
)

func TestDryRunNamesThePatternsThatTheRealRunNames(t *testing.T) {
	effort.Slow(t)
	s := shoptest.New(t)
	s.Backup("pos", "sales.db", []byte("bread"))
	warnings := func(errs string) (lines string) {
		for line := range strings.Lines(errs) {
			if strings.HasPrefix(line, "warning: ") {
				lines += line
			}
		}
		return lines
	}
	for _, form := range []string{"--host=pos,typo", "--all-hosts"} {
		target := s.Path("out" + form)
		args := []string{"restore", "latest", form, "--target", target, "--first", "*.db", "--first", "*.sql",
			"--include", "sales.*", "--include", "a", "--iinclude", "b", "--exclude", "c", "--iexclude", "d"}
		out, dry := s.Run(0, append(args, "--dry-run")...)
		if _, err := os.Lstat(target); err == nil || strings.Contains(out, "is ready") {
			t.Errorf("%s: a dry run has made the target, or calls files ready:\n%s", form, out)
		}
		s.Has(out, "would restore 1 file")
		for _, pattern := range []string{`--first "*.sql"`, `--include "a"`, `--iinclude "b"`, `--exclude "c"`, `--iexclude "d"`} {
			s.Has(dry, "nothing matches "+pattern)
		}
		if form != "--all-hosts" {
			s.Has(dry, `no snapshot has --host "typo"`)
		}
		out, real := s.Run(0, args...)
		if s.Has(out, `"*.db" is ready`); warnings(real) != warnings(dry) || strings.Count(real, "nothing matches") != 5 {
			t.Errorf("%s: the dry run says\n%sand the real one\n%s", form, dry, real)
		}
	}
	_, errs := s.Run(0, "recover", "--phrase-file", s.Kit, "--name", "again", "--target", s.Path("all"), "--first", "*.sql")
	s.Has(errs, `nothing matches --first "*.sql"`)
}
