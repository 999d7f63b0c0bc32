package networkcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/backupwatch"
	"holdfast/node/netstatus"
)

// This file holds the part of network status that comes from this machine's node.

// askBackups returns the node's report with its verdict, or only a finding that says why there is none.
func askBackups(ctx context.Context, dir string, wait time.Duration) (*backupwatch.Report, []backupwatch.Finding) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	status, err := node.Ask(ctx, dir)
	if err != nil {
		return nil, []backupwatch.Finding{{Text: "no backups are shown, since your node does not answer", NeedsPerson: true, Next: netstatus.HintOwnNode()}}
	}
	if status.Backups == nil {
		next := remedy.Stepf("if you have upgraded holdfast, restart your node; otherwise see: %v", remedy.Command{"node", "status"})
		return nil, []backupwatch.Finding{{Text: "your node does not report on backups", NeedsPerson: true, Next: next}}
	}
	if status.Backups.HasElsewhere() {
		if o, err := node.AskOutlook(ctx, dir); err == nil && o.Backups != nil { // otherwise a note says where to look
			status.Backups = o.Backups
		}
	}
	return status.Backups, status.Backups.Findings()
}

func printBackups(a *cli.App, r *backupwatch.Report, someAreAway bool) {
	rows := r.Rows()
	if len(rows) == 0 {
		return
	}
	a.Printf("\n")
	printVaultRow(a, "backups of", "state", "newest", "margin", "here", "vault")
	for _, row := range rows {
		size := prose.Mark(row.ID != "", prose.FormatSize(row.Bytes))
		printVaultRow(a, whoseText(row), stateText(row.State), newestText(row.Vault, r.Time), marginText(row), size, backupwatch.ShortID(row.ID))
	}
	for i, note := range notesOnBackups(rows, someAreAway) {
		if i == 0 {
			a.Printf("\n")
		}
		printWrapped(a, "", note)
	}
}

func printVaultRow(a *cli.App, whose string, columns ...any) {
	line := prose.Fit(whose, nameWidth) + fmt.Sprintf(" %-10s %-12s %-14s %8s  %s", columns...)
	a.Printf("%s\n", strings.TrimRight(line, " "))
}

func whoseText(r backupwatch.Row) string {
	switch {
	case r.Owner == nil:
		return "(not claimed)"
	case r.State != "":
		return fitLabel(r.Owner.Name, r.Owner.Label, r.Owner.Fingerprint, prose.Mark(r.Owner.Self, " (you)"), nameWidth)
	case r.Older:
		return "  older vault"
	}
	return "  another vault"
}

// stateText has capitals for what needs a person.
func stateText(s backupwatch.State) string {
	if s.NeedsPerson() {
		return strings.ToUpper(s.Text())
	}
	return s.Text()
}

func newestText(v backupwatch.Vault, now time.Time) string {
	switch {
	case v.ID == "":
		return ""
	case !v.Known:
		return "not known"
	case v.LastBackup.IsZero():
		return "never"
	}
	return prose.Age(v.LastBackup, now) + " ago"
}

func marginText(v backupwatch.Row) string {
	if v.Margin == nil {
		return ""
	}
	numbers := fmt.Sprintf("%d/%d", v.Margin.BackupsStopAfter, v.Margin.DataGoneAfter)
	switch {
	case v.Evicted:
		return numbers + " evicted"
	case v.LacksMargin():
		return numbers + " " + strings.ToUpper(string(v.Margin.Level))
	}
	return numbers
}

// notesOnBackups explains what the table shows.
func notesOnBackups(rows []backupwatch.Row, someAreAway bool) (notes []string) {
	if i := slices.IndexFunc(rows, func(r backupwatch.Row) bool { return r.Margin != nil }); i >= 0 {
		m := rows[i].Margin
		notes = append(notes,
			fmt.Sprintf("margin %d/%d: %s", m.BackupsStopAfter, m.DataGoneAfter, m),
			"your node sees that a backup was made, and not whether it is good")
		if someAreAway {
			notes = append(notes, "a loss of the last few minutes may not be counted in the margins yet")
		}
	}
	if slices.ContainsFunc(rows, func(r backupwatch.Row) bool { return r.Older }) {
		notes = append(notes, "only its owner knows whether an older vault is still needed")
	}
	if slices.ContainsFunc(rows, func(r backupwatch.Row) bool { return r.Owner != nil && r.Owner.ByOthers }) {
		notes = append(notes, "where your node is no member of a vault, this is what the members say")
	}
	if slices.ContainsFunc(rows, func(r backupwatch.Row) bool { return r.State == backupwatch.Elsewhere }) {
		notes = append(notes, "elsewhere: your node is no member of that vault, and no member has reported a backup")
	}
	return notes
}
