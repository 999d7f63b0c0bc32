package nodecmd

import (
	"errors"
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/backupwatch"
)

func nodeUsage(a *cli.App) *cobra.Command {
	var dir string
	var month monthFlag
	var asCSV bool
	c := &cobra.Command{
		Use: "usage", Short: "show the bytes stored and moved for each vault, by month", Args: cli.Exactly(0),
		Long: "Shows what each vault has stored on this node, and what the node has received and sent for it,\n" +
			"by calendar month (UTC). Bill storage by the average. The node need not run.",
		Example: "  holdfast node usage\n  holdfast node usage --month last --csv > usage.csv",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			if asCSV && a.JSON {
				return exit.Usagef("--csv and --json cannot be used together")
			}
			reports, err := node.ReadUsage(dir, node.UsageQuery{Month: month.Month, Now: time.Now()})
			if err != nil {
				return err
			}
			if err := node.SaveUsage(c.Context(), dir); err != nil {
				a.Warn("these are the figures that the node saved last: %v", err)
			}
			return a.Written(printUsage(a, reports, askVaultRows(c.Context(), dir), asCSV), remedy.Stepf("free some space, then run %v again", remedy.Command{"node", "usage"}))
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().Var(&month, "month", "show only this month: 2027-03, this or last (default all)")
	c.Flags().BoolVar(&asCSV, "csv", false, "print CSV for a spreadsheet, with sizes in bytes")
	return c
}

type monthFlag struct{ node.Month }

func (*monthFlag) Type() string { return "month" }

func (f *monthFlag) String() string {
	if f.Month == 0 {
		return ""
	}
	return f.Month.String()
}

func (f *monthFlag) Set(s string) (err error) {
	switch s = strings.ToLower(strings.TrimSpace(s)); s {
	case "this":
		f.Month = node.MonthOf(time.Now())
	case "last":
		f.Month = node.MonthOf(time.Now()) - 1
	default:
		f.Month, err = node.ParseMonth(s)
	}
	return err
}

// usageMessage is printed by node usage for each vault and month. Sizes are in bytes.
type usageMessage struct {
	Month          string   `json:"month"`                  // as 2027-03, in UTC
	Vault          string   `json:"vault"`                  // empty for the sum of all vaults without a line of their own
	Label          string   `json:"label"`                  // a name for the vault, if the node knows one
	Complete       bool     `json:"complete"`               // the month is counted to its end
	Until          cli.Time `json:"counted_until,omitzero"` // up to which storage is counted
	Average        int64    `json:"stored_average"`         // over the month; in the running month, up to counted_until
	Peak           int64    `json:"stored_peak"`            // the most in the month
	End            int64    `json:"stored_end"`             // at counted_until
	Received       int64    `json:"received"`               // repair and audits included
	Sent           int64    `json:"sent"`                   // repair and audits included
	RepairReceived int64    `json:"repair_received"`        // the part of received that was for repairs
	RepairSent     int64    `json:"repair_sent"`            // the part of sent that was for repairs
	AuditReceived  int64    `json:"audit_received"`         // the part of received that was for audits
	AuditSent      int64    `json:"audit_sent"`             // the part of sent that was for audits

	LastBackup *cli.Time `json:"last_backup,omitzero"`   // or commit, as of now; only from a running member in a closed network
	Newest     string    `json:"newest_vault,omitempty"` // of the same participant, if that one has a newer backup
}

func (usageMessage) MessageType() string { return "node_usage" }

func usageLines(r node.UsageReport, vaults vaultRows) []usageMessage {
	lines := make([]usageMessage, len(r.Rows))
	for i, row := range r.Rows {
		lines[i] = usageMessage{
			Month: r.Month.String(), Label: row.Label, Complete: r.Complete, Until: cli.Time(r.Until),
			Average: row.Average, Peak: row.Peak, End: row.End, Received: row.Total().Received, Sent: row.Total().Sent,
			RepairReceived: row.Repair.Received, RepairSent: row.Repair.Sent, AuditReceived: row.Audit.Received, AuditSent: row.Audit.Sent,
		}
		if row.Vault.Defined() {
			lines[i].Vault = row.Vault.String()
		}
		newest, _ := vaults.newestOf(lines[i].Vault)
		lines[i].Newest = newest.ID
		lines[i].LastBackup = cli.TimeIfSet(vaults[lines[i].Vault].LastBackup)
	}
	return lines
}

// printUsage prints all months that can be read, and then fails if one cannot.
func printUsage(a *cli.App, reports iter.Seq2[node.UsageReport, error], vaults vaultRows, asCSV bool) (failed error) {
	rows := 0
	a.Buffered(func() {
		if asCSV {
			printUsageHeader(a, reports)
		}
		for r, err := range reports {
			failed = errors.Join(failed, err)
			lines := usageLines(r, vaults)
			if !asCSV {
				a.Annotate(func() { vaults.olderBelowNewest(lines) })
			}
			for i, line := range lines {
				a.Report(line, func() {
					if asCSV {
						printUsageRecord(a, line)
					} else {
						if i == 0 {
							printUsageHeading(a, r, rows > 0)
						}
						printUsageRow(a, line)
					}
				})
				rows++
			}
		}
	})
	if failed != nil {
		return exit.WithHint(fmt.Errorf("some figures are missing: %w", failed), exit.Failed, "no stored data is affected; remove a damaged file to accept the loss of its figures")
	}
	if rows == 0 {
		a.Say("no usage has been recorded for this period")
	}
	return nil
}

// The table has 80 columns. labelWidth is what the others leave.
const (
	usageLayout = "%-10s %s %8s %8s %8s %8s %8s %8s\n"
	labelWidth  = 15
)

func printUsageHeading(a *cli.App, r node.UsageReport, follows bool) {
	if follows {
		a.Printf("\n")
	}
	a.Printf("%s%s\n", r.Month.String(), prose.Mark(!r.Complete, ", incomplete: counted until "+prose.StampText(r.Until)))
	a.Printf("%27s%s %s %s\n", "", "---- stored -----", "----- moved -----", "--- of which ----")
	a.Printf(usageLayout, "vault", prose.Fit("label", labelWidth), "average", "peak", "received", "sent", "repair", "audit")
}

func printUsageRow(a *cli.App, m usageMessage) {
	vault, size := "(others)", prose.FormatSize
	if m.Vault != "" {
		vault = backupwatch.ShortID(m.Vault)
	}
	a.Printf(usageLayout, vault, prose.Fit(m.Label, labelWidth), size(m.Average), size(m.Peak), size(m.Received), size(m.Sent),
		size(m.RepairReceived+m.RepairSent), size(m.AuditReceived+m.AuditSent))
	if m.Newest != "" {
		a.Printf("%11solder than %s; its last backup is of %s\n", "", backupwatch.ShortID(m.Newest), dateText(time.Time(*m.LastBackup)))
	}
}
