//go:build slow

package commandtest

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/releasecmd"
	"holdfast/internal/ident"
	"holdfast/snapshot/retention"
	"holdfast/testnet/stories/shoptest"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/forget"
)

// A rule without a tag, as --keep-tag "$TAG" where that is not set, is none: alone it would let
// go of nearly everything.
func TestForgetWithoutTag(t *testing.T) {
	for _, tag := range []string{"", " ", ","} {
		f := deleting.ForgetFlags{Tags: []string{tag}}
		if err := f.Finish(nil); err == nil {
			t.Errorf("--keep-tag %q is a policy: %+v", tag, f.Policy)
		}
	}
	f := deleting.ForgetFlags{Tags: []string{"", "yearly"}}
	if err := f.Finish(nil); err != nil || len(f.Policy.Tags) != 1 {
		t.Errorf("%+v, %v", f.Policy, err)
	}
}

func TestForgetRowsFollowTheirSource(t *testing.T) {
	snaps := make([]catalog.Snapshot, 5)
	var all []retention.Snapshot
	for i, host := range []string{"db", "web", "db", "web"} {
		snaps[i].Link.CID = ident.SumRaw([]byte{byte(i)})
		all = append(all, retention.Snapshot{ID: snaps[i].ID(), Number: int64(i + 1), Host: host})
	}
	closed := &snaps[4]
	closed.Link.CID, closed.Closed = ident.SumRaw(nil), errors.New("no key")
	row := func(action string, i int) string { return "  " + action + " +" + snaps[i].ID()[:8] + ".*\n" }
	policy := forget.Choice{Groups: retention.Policy{Last: 1}.Groups(all), Leave: snaps[:2], Closed: snaps[4:]}
	for want, c := range map[string]forget.Choice{
		row("keep", 4) + "host db.*\n" + row("keep", 2) + row("forget", 0) + "host web.*\n" + row("keep", 3) + row("forget", 1): policy,
		row("forget", 0) + row("forget", 1): {Leave: snaps[:2]},
	} {
		var out strings.Builder
		releasecmd.PrintChoice((&cli.App{Out: &out}), c)
		if !regexp.MustCompile("^" + want + "$").MatchString(out.String()) {
			t.Errorf("got\n%swant\n%s", &out, want)
		}
	}
}

func TestRepeatedRuleKeepsMost(t *testing.T) {
	var f deleting.ForgetFlags
	var fl pflag.FlagSet
	releasecmd.KeepFlags(cli.KeyFlags{Set: &fl}, &f)
	err := fl.Parse(strings.Fields("-l 1 -l 9 -l 0 -d unlimited -d 3 -w 3 -w -1 --keep-within 1h --keep-within 3h --keep-within 2h --keep-within-daily 5h --keep-within-daily 1h"))
	err = errors.Join(err, f.Finish(nil))
	if p := f.Policy; err != nil || p.Last != 9 || p.Daily != retention.All || p.Weekly != retention.All || p.Within != 3*time.Hour || p.WithinDaily != 5*time.Hour {
		t.Errorf("%+v, %v", p, err)
	}
	s := &shoptest.Shop{TB: t, Dir: t.TempDir()}
	s.On("empty")
	_, errs := s.Run(exit.NoVault.Code, "forget", "--keep-within", "1y", "--keep-within", "1d")
	s.Has(errs, "--keep-within is given as 1y and 1d")
	s.Run(exit.Usage.Code, "forget", "-l", "3", "-l", "-2")
}
