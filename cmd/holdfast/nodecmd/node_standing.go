package nodecmd

import (
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/volume"
)

// PrintStanding says what the members of each vault say of this node, the worst first
// in words, and how far the node has read its own volumes through.
func PrintStanding(a *cli.App, s node.Status) {
	full := 0
	for _, v := range s.Standing {
		if v.Weight == ledger.FullWeight && v.State == string(ledger.HolderOK) && v.Missing == 0 {
			full++
		}
	}
	switch {
	case len(s.Standing) == 0:
		a.Printf("standing nothing is known yet: no member of a vault has been asked, or none has audited this node\n")
	case full == len(s.Standing):
		a.Printf("standing full weight in %s\n", prose.Plural(full, "vault"))
	default:
		a.Printf("standing full weight in %d of %s\n", full, prose.Plural(len(s.Standing), "vault"))
	}
	for _, v := range s.Standing {
		if v.Why != "" {
			a.Printf("  vault %s: %s, weight %d of %d: %s\n", v.Vault, v.State, v.Weight, ledger.FullWeight, v.Why)
		}
	}
	if t := s.Audits; t.Holders > 0 {
		a.Printf("audits   %d holders, %d do not serve, %d gone; %d groups proved, %d shards missing now\n", t.Holders, t.Suspect, t.Gone, t.Passed, t.Missing)
	}
	printScrub(a, s.Scrub)
}

func printScrub(a *cli.App, s volume.ScrubStatus) {
	switch {
	case s.Running:
		a.Printf("scrub    %.0f %% since %s, %d shards, %d bad, %d not read\n", 100*s.Progress, s.Started.Format(time.DateOnly), s.Shards, s.Bad, s.Skipped)
	case s.Finished.IsZero():
		a.Printf("scrub    no pass has finished yet\n")
	default:
		a.Printf("scrub    everything read by %s: %d shards, %s, %d bad, %d not read\n", s.Finished.Format(time.DateOnly), s.Shards, prose.FormatSize(s.Bytes), s.Bad, s.Skipped)
	}
}
