package networkcmd

import (
	"fmt"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/version"
	"holdfast/internal/visible"
	"holdfast/node/backupwatch"
	"holdfast/p2p/network"
	"holdfast/p2p/network/census"
)

// The table's columns, with a space between them, fill a line.
const (
	lineWidth    = 80
	nameWidth    = 20
	middleWidth  = 40 // reach, version and two sizes
	inviterWidth = lineWidth - nameWidth - middleWidth - 2
)

// printVerdict puts as many findings on a line as fit, so that no line ends within one.
func printVerdict(a *cli.App, name string, verdict []backupwatch.Finding) {
	line := fmt.Sprintf("network %s: %s", name, verdict[0].Text)
	for _, f := range verdict[1:] {
		if joined := line + "; " + f.Text; prose.Columns(joined) <= lineWidth {
			line = joined
			continue
		}
		printWrapped(a, "", line)
		line = f.Text
	}
	printWrapped(a, "", line)
}

func printParticipants(a *cli.App, rows []census.Row, majority int, verbose bool) {
	a.Printf("\n")
	printRow(a, "name", nodeColumns("reached", "version", "offered", "used"), "invited by")
	for _, r := range rows {
		inviter := "(founder)"
		if !r.InvitedBy.IsZero() {
			inviter = labelIn(r.Inviter, "", inviterWidth)
		}
		printRow(a, labelIn(r.Participant, prose.Mark(r.Self, " (you)"), nameWidth), middleOf(r, 0), inviter)
		for i := 1; i < len(r.Asked); i++ {
			printRow(a, fmt.Sprintf("  node %d", i+1), middleOf(r, i), "")
		}
		if verbose {
			printWrapped(a, "    ", detailsOf(r))
		}
	}
	var notes []string
	for _, r := range rows {
		notes = append(notes, notesOn(r, majority)...)
	}
	for i, note := range notes {
		if i == 0 {
			a.Printf("\n")
		}
		printWrapped(a, "", note)
	}
}

func printRow(a *cli.App, name, middle, inviter string) {
	a.Printf("%s\n", strings.TrimRight(prose.Fit(name, nameWidth)+" "+prose.Fit(middle, middleWidth)+" "+inviter, " "))
}

func printWrapped(a *cli.App, indent, text string) {
	for _, line := range strings.Split(prose.Wrap(visible.Text(text), lineWidth-len(indent)), "\n") {
		a.Printf("%s%s\n", indent, strings.TrimRight(prose.Fit(line, lineWidth-len(indent)), " "))
	}
}

func labelIn(p network.Participant, mark string, columns int) string {
	return fitLabel(p.Name, p.Label, p.Fingerprint(), mark, columns)
}

// fitLabel cuts a name, but never the fingerprint that tells it from a namesake; that goes before the mark.
func fitLabel(name, label, fingerprint, mark string, columns int) string {
	if label != name {
		mark = " " + fingerprint + prose.Mark(mark != "", "*")
	}
	return strings.TrimRight(prose.Fit(name, columns-len(mark)), " ") + mark
}

func nodeColumns(reach, release, offered, used string) string {
	return fmt.Sprintf("%-10s %s %8s %9s", reach, prose.Fit(release, 9), offered, used)
}

func middleOf(r census.Row, node int) string {
	switch {
	case r.State == network.Removed:
		return "removed " + roleOf(r.Participant)
	case node >= len(r.Asked):
		return "merchant, " + quotaText(r.Quota)
	case r.Asked[node].Refusal != "":
		return "refuses"
	case r.Asked[node].IsAway():
		return census.AwayText(r.Asked[node].AwayUntil)
	case !r.Asked[node].Answered():
		return census.Silent.Text()
	}
	n := r.Asked[node]
	return nodeColumns(n.Reach.Text(), version.WithoutCommit(n.Version), prose.FormatSize(n.Offered), prose.FormatSize(n.Used))
}

func detailsOf(r census.Row) string {
	text := fmt.Sprintf("%s, fingerprint %s, since %s", r.Name, r.Fingerprint(), r.Since.UTC().Format(time.DateOnly))
	if !r.InvitedBy.IsZero() {
		text += fmt.Sprintf(", invited by %s %s", r.Inviter.Name, r.Inviter.Fingerprint())
	}
	for _, n := range r.Asked {
		if n.Answered() {
			text += fmt.Sprintf("; node %s runs %s", n.Key.Short(), n.Version)
		}
	}
	return text
}

func notesOn(r census.Row, majority int) (notes []string) {
	for i, n := range r.Asked {
		who := r.Label
		if len(r.Asked) > 1 {
			who = fmt.Sprintf("node %d of %s", i+1, r.Label)
		}
		if n.Reach == census.Relayed && n.Through != "" {
			notes = append(notes, fmt.Sprintf("%s is reached through %s", who, n.Through))
		}
		if n.Answered() && !n.AwayUntil.IsZero() {
			notes = append(notes, who+" has announced that it will be "+census.AwayText(n.AwayUntil))
		}
		if n.Leaving {
			isSilent := !n.Answered() && n.Refusal == ""
			notes = append(notes, who+" is leaving the network"+prose.Mark(isSilent, ", and does not answer"))
		}
	}
	if r.Void {
		notes = append(notes, r.Label+" was removed with its inviter, and needs a new invitation")
	}
	if len(r.Voters) > 0 {
		var voters []string
		for _, v := range r.Voters {
			voters = append(voters, v.Label)
		}
		notes = append(notes, fmt.Sprintf("vote to remove %s: %s, by %s", r.Label, tally(len(voters), majority), strings.Join(voters, ", ")))
	}
	return notes
}

func tally(votes, needed int) string {
	return fmt.Sprintf("%d of %s", votes, prose.Plural(needed, "needed vote"))
}
