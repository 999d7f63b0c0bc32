package networkcmd

import (
	"context"
	"fmt"
	"strings"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/netstatus"
	"holdfast/p2p/network"
	"holdfast/p2p/network/census"
)

// This file holds network status in an open network.

func (s *statusCommand) runOpen(ctx context.Context) error {
	home, err := cli.Home()
	if err != nil {
		return err
	}
	here := site.Site{Home: home.Dir, Dir: s.dir}
	v, err := here.LookOpen(ctx, home, s.wait)
	if err != nil {
		return err
	}
	rows := operatorsOf(v)
	c := netstatus.HeadcountOf(rows)
	verdict := netstatus.Verdict(rows, v.Backups.Findings())
	for i, f := range verdict {
		if !f.NeedsPerson { // an open network has no invitations
			verdict[i].Next = remedy.Remedy{}
		}
	}
	own := here.Server()
	admissions, _ := node.ViewAdmissions(ctx, s.dir) // only a running node knows whom to ask
	verdict = append(verdict, admissionFindings(admissions, own.Operator)...)
	s.ReportFunc(func() cli.Message {
		m := messageOf(networkLook{site.View{Rows: rows, Admissions: admissions}, v.Backups, verdict})
		m.Network, m.Open = v.Name, true
		return m
	}, func() {
		printVerdict(s.App, v.Name+" (open)", verdict)
		printOpenNodes(s.App, rows)
		if v.HasNode {
			printWrapped(s.App, "", "to be admitted, give other operators your key "+own.Operator.String()+" and your server's fingerprint "+own.Fingerprint())
		}
		printBackups(s.App, v.Backups, c.Reachable() < c.Operators)
	})
	if c.Reachable() == 0 {
		return exit.WithRemedy(fmt.Errorf("no node of network %s answers", v.Name), exit.Network,
			remedy.Stepf("check this machine's connection%v", remedy.Stepf(", and its node: %v", remedy.Command{"node", "status"}).OnlyIf(v.HasNode)))
	}
	return s.conclude(verdict)
}

// operatorsOf groups the nodes. What a node has free stands as its offer.
func operatorsOf(v site.OpenView) (rows []census.Row) {
	at, named := map[string]int{}, map[string]int{}
	for _, n := range v.Nodes {
		i, known := at[n.Operator.String()]
		if !known {
			i = len(rows)
			at[n.Operator.String()] = i
			named[n.Name]++
			rows = append(rows, census.Row{Participant: network.Participant{Key: n.Operator, Name: n.Name, Label: n.Name, Operator: true, State: network.Current}})
		}
		one := census.Node{Key: n.Node, Reach: census.Silent, Offered: n.Free, Leaving: n.Leaving, AwayUntil: n.AwayUntil}
		if n.Relayed {
			one.Reach = census.Relayed
		} else if n.Answers {
			one.Reach = census.Open
		}
		rows[i].Asked = append(rows[i].Asked, one)
		rows[i].Self = rows[i].Self || n.Self
	}
	for i, r := range rows {
		if named[r.Name] > 1 {
			rows[i].Label = fmt.Sprintf("%s (%s)", r.Name, r.Fingerprint())
		}
	}
	return rows
}

func printOpenNodes(a *cli.App, rows []census.Row) {
	line := func(name, reach, free, fingerprint string) {
		a.Printf("%s\n", strings.TrimRight(prose.Fit(name, nameWidth)+fmt.Sprintf(" %-21s %9s  %s", reach, free, fingerprint), " "))
	}
	a.Printf("\n")
	line("name", "reached", "free", "fingerprint")
	var notes []string
	for _, r := range rows {
		for _, n := range r.Asked {
			reach := n.Reach.Text()
			if n.IsAway() {
				reach = census.AwayText(n.AwayUntil)
			}
			line(labelIn(r.Participant, prose.Mark(r.Self, " (you)"), nameWidth), reach, prose.Mark(n.Answered(), prose.FormatSize(n.Offered)), r.Fingerprint())
		}
		notes = append(notes, notesOn(r, 0)...)
	}
	a.Printf("\n")
	for _, note := range append(notes, "an open network has no list, and any node may take any name; these share a vault with this machine, or have just answered") {
		printWrapped(a, "", note)
	}
}
