package statuscmd

import (
	"context"
	"fmt"
	"time"

	"holdfast/cmd/holdfast/internal/access"
	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/cmd/holdfast/internal/statustext"
	"holdfast/vault/drillbook"
)

// mostDrills is how many drills without an alarm status lists, unless it is verbose.
const mostDrills = 3

// warnDrillsHere names this machine's failed drills when the vault cannot be reached.
func warnDrillsHere(ctx context.Context, a *cli.App) {
	h, err := cli.Home()
	if id, unknown := access.VaultID(a); err == nil && unknown == nil {
		warnDrills(a, drillbook.LookHere(ctx, h, id, time.Now()))
	}
}

func warnDrills(a *cli.App, s drillbook.Standing) {
	for _, e := range s.Alarms() {
		a.Warn("%s", statustext.DrillText(e, s.Now))
	}
}

func PrintDrillAlarms(a *cli.App, s drillbook.Standing) {
	for _, e := range s.Alarms() {
		a.PrintHint("ATTENTION: %s; %s", statustext.DrillText(e, s.Now), statustext.DrillNext(e))
	}
}

func printDrills(a *cli.App, s drillbook.Standing, verbose bool) {
	if len(s.Entries) == 0 {
		a.PrintHint("drills: none yet; holdfast drill proves that the backups can be restored")
	}
	quiet := s.Entries[len(s.Alarms()):]
	for i, e := range quiet {
		if i == mostDrills && !verbose {
			a.Printf("drills: %d more; --verbose lists them\n", len(quiet)-i)
			break
		}
		a.Printf("%s\n", statustext.DrillText(e, s.Now))
	}
}

// DrillAttention is what --exit-code makes of the drills.
func DrillAttention(s drillbook.Standing, unsure error) error {
	if alarms := s.Alarms(); len(alarms) > 0 {
		return exit.WithHint(fmt.Errorf("%w: %s", statustext.ErrAttention, statustext.DrillText(alarms[0], s.Now)), exit.Attention, statustext.DrillNext(alarms[0]))
	}
	if unsure != nil {
		return exit.WithHint(fmt.Errorf("%w: cannot check the drills", statustext.ErrAttention), exit.Attention, "try again when more members answer")
	}
	return nil
}
