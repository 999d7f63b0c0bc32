package nodecmd

import (
	"iter"
	"strings"
	"unicode"

	"holdfast/cmd/holdfast/cli"
	"holdfast/node"
)

// printUsageHeader begins with a byte order mark if a label needs one: without it Excel does not read UTF-8.
func printUsageHeader(a *cli.App, reports iter.Seq2[node.UsageReport, error]) {
	if labelsBeyondASCII(reports) {
		a.Printf("\uFEFF")
	}
	a.Printf("month,vault,label,complete,stored_average,stored_peak,stored_end,received,sent,repair_received,repair_sent,audit_received,audit_sent\n")
}

func labelsBeyondASCII(reports iter.Seq2[node.UsageReport, error]) bool {
	for r := range reports {
		for _, row := range r.Rows {
			if strings.ContainsFunc(row.Label, func(r rune) bool { return r > unicode.MaxASCII }) {
				return true
			}
		}
	}
	return false
}

// printUsageRecord writes the vault's ID as it is: it is a long word that begins with a letter.
func printUsageRecord(a *cli.App, m usageMessage) {
	complete := "no"
	if m.Complete {
		complete = "yes"
	}
	a.Printf("%s,%s,%s,%s,%d,%d,%d,%d,%d,%d,%d,%d,%d\n", cli.TextCell(m.Month), m.Vault, cli.TextCell(m.Label), complete,
		m.Average, m.Peak, m.End, m.Received, m.Sent, m.RepairReceived, m.RepairSent, m.AuditReceived, m.AuditSent)
}
