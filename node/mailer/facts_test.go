//go:build slow

package mailer

import (
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/vault/replica/history"
)

func TestCommitsAreNoBackups(t *testing.T) {
	var all []member.Backup
	for i, source := range [][16]byte{{1}, {1}, history.BucketSource(), history.BucketSource()} {
		all = append(all, member.Backup{Entry: ident.SumDagCBOR([]byte{byte(i)}), Source: source})
	}
	type counts struct {
		going, remaining, commitsGoing, commitsLeft int
		none                                        bool
	}
	for name, c := range map[string]struct {
		stored, targets []member.Backup
		want            counts
	}{
		"all backups":             {all, all[:2], counts{2, 0, 0, 2, true}},
		"one of each":             {all, all[1:3], counts{1, 1, 1, 1, false}},
		"a commit, and no backup": {all[2:], all[2:3], counts{0, 0, 1, 1, false}},
		"all that there is":       {all[2:], all[2:], counts{0, 0, 2, 0, true}},
	} {
		var r ledger.Request
		for _, b := range c.targets {
			r.Targets = append(r.Targets, b.Entry)
		}
		slices.SortFunc(r.Targets, ident.CID.Compare)
		e := effectOf(r, c.stored, nil)
		if got := (counts{e.going, e.remaining, e.commitsGoing, e.commitsLeft, e.leavesNone()}); got != c.want {
			t.Errorf("%s: %+v, not %+v", name, got, c.want)
		}
	}
}
