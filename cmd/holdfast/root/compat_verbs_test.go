package root_test

import (
	"regexp"
	"strings"
	"testing"

	"holdfast/testnet/stories/shoptest"
)

func TestCallsOfResticWrappers(t *testing.T) {
	s := shoptest.New(t)
	s.Run(64, "unlock")
	out, _ := s.Run(0, "version")
	if strings.Contains(out, "restic") {
		t.Errorf("without --compat: %s", out)
	}
	t.Setenv("HOLDFAST_COMPAT", "restic")
	for _, c := range []struct {
		line, said string
		code       int
	}{
		{"version -r /srv/repo", `^holdfast \S+ .*restic 0\.19\.0 compiled with go`, 0},
		{"version --json", `^\{"message_type":"version","v":1,"version":"0.19.0",`, 0},
		{"-p file unlock --remove-all", "nothing to unlock", 0},
		{"unlock -r absent", "absent", 10},
		{"prune --max-unused 5%", "warning: prune has no effect", 0},
		{"init --json", "config file already exists", 1},
		{"init -r absent", "vault create", 10},
		{"cat config --no-lock", `^\{"id":"[0-9a-f]{64}"\}\n$`, 0},
		{"cat config -r absent", "absent", 10},
		{"cat masterkey", "only config", 64},
	} {
		if out, errs := s.Run(c.code, strings.Fields(c.line)...); !regexp.MustCompile(c.said).MatchString(out + errs) {
			t.Errorf("%s: %s%s", c.line, out, errs)
		}
	}
}
