package lab

import (
	"fmt"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/testnet/sim"
)

// printSim says what a simulation came to, common causes first.
func printSim(a *cli.App, r sim.Report) {
	c := r.Config
	a.Printf("%d nodes of %d operators in %d zones, code %v, %s on each: %d vault(s) of up to %d operators; seed %d\n",
		c.Nodes, c.Operators, c.Zones, c.Code, prose.FormatSize(c.NodeData), r.Vaults, min(c.Admitted, c.Operators), c.Seed)
	a.Printf("\n%-65s %8s  %-30s  %s\n", "years in which", "share", "probability of segment loss", "contribution")
	for _, cause := range r.Causes {
		a.Printf("  %-63s %8.2g  %-30s  %s\n", cause.Name, cause.Chance, chance(cause.Loss), chance(cause.Part()))
	}
	a.Printf("all together: lost in a year with %s; %s nines\n", chance(r.Annual), r.Annual.Nines())
	a.Printf("(95 %% intervals from %d repetitions; \"below\" is an upper bound, which more --runs tighten)\n", c.Runs)
	printSimHistories(a, r)
}

func printSimHistories(a *cli.App, r sim.Report) {
	c := r.Config
	a.Printf("\nin %d histories of a vault, %g years each, all causes\n", r.Played, c.Years)
	a.Printf("  lost: %d of %d segments, in %d vaults; chance for a vault in %g years: %s (%s)\n",
		r.Lost, r.Segments, r.VaultsHurt, c.Years, chance(r.VaultLoss), r.VaultLoss.Method)
	a.Printf("  lowest margin: %d shards beyond k = %d\n", r.Worst, c.Code.K)
	a.Printf("  repair traffic, a node and day: %s\n", rangeOf(r.Traffic, func(v float64) string { return prose.FormatSize(int64(v)) }))
	a.Printf("  rebuilt: %d shards (each stands for as many as fill the nodes), %d of them of holders that came back\n", r.Rebuilt, r.Needless)
	away := "never seen"
	if r.Unreadable.Estimate > 0 {
		away = chance(r.Unreadable) + " of the time"
	}
	a.Printf("  unreadable for a while: %s; independent absences alone would make it %.2g of the time\n", away, r.Away)
	if r.Formula > 0 {
		a.Printf("\nclosed formula for independent losses, repaired in %v: %.2g a year\n", r.FormulaRepair.Round(time.Minute), r.Formula)
	}
}

// chance writes an interval of a chance, and of one that was not seen its bound alone.
func chance(i sim.Interval) string {
	if i.Method == sim.Closed {
		return fmt.Sprintf("%.2g (closed formula)", i.Estimate)
	}
	if i.Estimate == 0 || i.Method == sim.Beyond {
		return fmt.Sprintf("below %.2g", i.High)
	}
	return rangeOf(i, func(v float64) string { return fmt.Sprintf("%.2g", v) })
}

func rangeOf(i sim.Interval, text func(float64) string) string {
	if i.High > 1e300 { // of one value nothing is known but itself
		return text(i.Estimate)
	}
	return fmt.Sprintf("%s (%s to %s)", text(i.Estimate), text(i.Low), text(i.High))
}

// emitSim writes a simulation as one JSON line.
func emitSim(a *cli.App, r sim.Report) {
	causes := make([]simCause, 0, len(r.Causes))
	for _, c := range r.Causes {
		causes = append(causes, simCause{Cause: c.Name, Chance: c.Chance, Loss: finite(c.Loss), Adds: finite(c.Part()), Steps: c.Steps})
	}
	a.Emit(simMessage{
		Config: r.Config, Code: r.Config.Code.String(),
		OutageSeconds: r.Config.Outage.Seconds(), GraceSeconds: r.Config.Grace.Seconds(), ReplaceSeconds: r.Config.Replace.Seconds(),
		Vaults: r.Vaults, Annual: finite(r.Annual), Nines: r.Annual.Nines(), Causes: causes,
		Histories: r.Played, Segments: r.Segments, Lost: r.Lost, VaultsHurt: r.VaultsHurt, VaultLoss: finite(r.VaultLoss),
		LowestMargin: r.Worst, Traffic: finite(r.Traffic), Rebuilt: r.Rebuilt, Needless: r.Needless, Unreadable: finite(r.Unreadable),
		Formula: r.Formula, FormulaRepairSeconds: r.FormulaRepair.Seconds(), FormulaUnreadable: r.Away,
	})
}

// finite is an interval for JSON, which has no number for an end that is not known.
func finite(i sim.Interval) interval {
	out := interval{Low: i.Low, Estimate: i.Estimate, High: &i.High, Method: i.Method}
	if i.High > 1e300 {
		out.High = nil
	}
	return out
}
