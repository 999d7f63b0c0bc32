//go:build slow

package leaving

import (
	"slices"
	"testing"

	"holdfast/ledger"
	"holdfast/node/drain"
)

func TestLossesSayNoMoreThanIsKnown(t *testing.T) {
	waits := []Wait{{Vault: Vault{ID: "a"}, For: OwnerReplaces}, {Vault: Vault{ID: "a"}, For: Other}}
	for name, c := range map[string]struct {
		vault drain.StopVault
		want  Loss
	}{
		"a spare is left":      {drain.StopVault{Vault: "a", Member: true, Segments: 3, Spare: new(1), Up: 3, Quorum: 3}, Loss{Harm: Margin, Spare: 1}},
		"unreadable":           {drain.StopVault{Vault: "a", Member: true, Segments: 3, Spare: new(-1), Up: 2, Quorum: 3}, Loss{Harm: Data, Stops: true}},
		"only a vote":          {drain.StopVault{Vault: "a", Member: true, Up: 3, Quorum: 3}, Loss{Harm: None}},
		"logs of buckets":      {drain.StopVault{Vault: "a", Member: true, Logs: 1, Up: 3, Quorum: 3}, Loss{Harm: Unknown}},
		"an older node":        {drain.StopVault{Vault: "a", Member: true, Segments: 3, Up: 3, Quorum: 3}, Loss{Harm: Unknown}},
		"no member answers":    {drain.StopVault{Vault: "a", Why: "its members do not answer"}, Loss{Harm: Unknown}},
		"not among the vaults": {drain.StopVault{Vault: "b", Member: true}, Loss{Harm: Unknown}},
	} {
		c.want.ID = "a"
		if got := lossesIn(drain.StopReport{Vaults: []drain.StopVault{c.vault}}, waits); len(got) != 1 || got[0] != c.want {
			t.Errorf("%s: the losses are %+v, want %+v", name, got, c.want)
		}
	}
}

func TestDataOnItsWayNeedsNoAnswer(t *testing.T) {
	d := drain.Status{Vaults: []drain.VaultStatus{{Vault: "moving", Shards: 1}, {Vault: "stuck", Shards: 1, NoRoom: true}, {Vault: "empty"}}}
	if got := Unanswered(Waits(d, nil)); len(got) != 1 || got[0].ID != "stuck" {
		t.Errorf("unanswered: %+v", got)
	}
}

func TestAFollowingVaultWaitsForNoOwner(t *testing.T) {
	d := drain.Status{
		VotesIn: []string{"owner's", "passes on", "too few"}, Following: []string{"passes on", "too few", "full"}, NoSuccessor: []string{"too few"},
		Held:   []drain.HeldVote{{Vault: "too few", Obstacle: ledger.AwaitsNewcomer}},
		Vaults: []drain.VaultStatus{{Vault: "too few", Shards: 1, NoRoom: true}, {Vault: "full", Shards: 1, NoRoom: true}},
	}
	var causes []Cause
	for _, w := range Waits(d, nil) {
		causes = append(causes, w.For)
	}
	if want := []Cause{OwnerReplaces, MembersReplace, Held, OperatorsAdmit}; !slices.Equal(causes, want) {
		t.Errorf("the causes are %v instead of %v", causes, want)
	}
}
