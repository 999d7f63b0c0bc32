//go:build slow

package restoring

import (
	"errors"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/vault/catalog"
	"holdfast/vault/restore"
)

func TestExitOfEveryVerdict(t *testing.T) {
	r := &Restoring{App: &cli.App{}}
	for _, c := range []struct {
		out  restore.Outcome
		want exit.Kind
		err  error // nil for one without a name
	}{
		{restore.Outcome{UnmatchedInclude: []string{"x"}}, exit.Usage, nil},
		{restore.Outcome{Lost: true, OutOfReach: true}, exit.Lost, errNotRestored},
		{restore.Outcome{OutOfReach: true}, exit.OutOfReach, errNotRestored},
		{restore.Outcome{Failed: 1}, exit.Unread, errNotRestored},
		{restore.Outcome{Kept: map[string]string{"a": "a"}}, exit.Unread, nil},
		{restore.Outcome{Losses: make([]catalog.Loss, 1), Failed: 1}, exit.Unread, ErrAfterLoss},
		{restore.Outcome{Skipped: true}, exit.Unread, errSkipped},
		{restore.Outcome{Flawed: []restore.Flawed{{Flaw: catalog.Flaw{Kind: catalog.MissingDisk}}}}, exit.Unread, errLacks},
		{restore.Outcome{Flawed: []restore.Flawed{{Flaw: catalog.Flaw{Kind: catalog.TornDatabase}}}}, exit.Unread, errTorn},
		{restore.Outcome{Renamed: 1}, exit.Unread, errRenamed},
		{restore.Outcome{Unset: 1}, exit.Unread, errUnset},
	} {
		err := r.exitOf(c.out)
		if err == nil || exit.Explain(err).Exit != c.want || c.err != nil && !errors.Is(err, c.err) {
			t.Errorf("%+v: %v", c.out, err)
		}
	}
	if err := r.exitOf(restore.Outcome{}); err != nil {
		t.Error(err)
	}
}

func TestLossHidesNoOtherFailure(t *testing.T) {
	for _, other := range []bool{false, true} {
		if hint := afterLoss(restore.Outcome{Lost: true, Otherwise: other}, nil); strings.Contains(hint, "everything else") == other {
			t.Errorf("other failures: %v: %s", other, hint)
		}
	}
}
