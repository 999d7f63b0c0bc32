//go:build slow

package networkcmd

import (
	"strings"
	"testing"
	"time"

	"holdfast/app/site"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/node"
	"holdfast/node/backupwatch"
	"holdfast/p2p/network"
	"holdfast/p2p/network/census"
	"holdfast/placement/margin"
)

// Names and versions are others' words: none leaves its line or acts on the terminal.
func TestStatusFitsAndIsHarmless(t *testing.T) {
	key := ident.NewPrivateKey([ident.SeedSize]byte{1}).Public()
	for _, name := range []string{"bakery", strings.Repeat("x", 64), strings.Repeat("書", 21), "a\x1b[2J\r\n\u202eb"} {
		p := network.Participant{Key: key, Name: name, Label: name + " (" + key.Short() + ")", Operator: true, State: network.Current, InvitedBy: key}
		nodes := []census.Node{{Reach: census.Relayed, Through: name, Version: name, Offered: 1023 << 30, Used: 1023 << 30, Leaving: true}, {Reach: census.Silent}}
		a, out, _ := clitest.New()
		rows := []census.Row{{Participant: p, Self: true, Inviter: p, Voters: []network.Participant{p}, Asked: nodes}}
		weak := &margin.Report{Margin: margin.Margin{BackupsStopAfter: 10, DataGoneAfter: 10}, Level: margin.Critical}
		vault := backupwatch.Vault{ID: ident.SumDagCBOR(nil).String(), Known: true, LastBackup: time.Unix(0, 0), Margin: weak, Bytes: 1023 << 30}
		backups := &backupwatch.Report{Time: time.Unix(47*3600, 0), Participants: []backupwatch.Participant{
			{Name: p.Name, Label: p.Label, Fingerprint: key.Short(), State: backupwatch.Silent, Vaults: []backupwatch.Vault{vault, vault}},
		}}
		printVerdict(a, "high-street", lookOf(site.View{Rows: rows}, backups, backups.Findings()).verdict)
		printParticipants(a, rows, 3, true)
		printBackups(a, backups, true)
		text := out.String()
		for line := range strings.Lines(text) {
			if prose.Columns(strings.TrimSuffix(line, "\n")) > 80 || strings.ContainsAny(line, "\x1b\r\u202e") {
				t.Errorf("%q", line)
			}
		}
		if row := strings.Split(strings.Split(text, "\n\n")[1], "\n")[1]; strings.Count(row, key.Short()) != 2 || strings.Count(row, "1023 GiB") != 2 {
			t.Errorf("the row lacks a fingerprint or a size: %q", row)
		}
	}
}

func TestReachInWords(t *testing.T) {
	const private, public = "/ip4/192.168.1.2/tcp/4711/p2p/NODE", "/ip4/203.0.113.1/tcp/4711/p2p/NODE"
	for _, c := range []struct {
		state, addr     string
		alone           bool
		verdict, advice string
	}{
		{"open", public, false, "directly", ""},
		{"relayed", private, false, "through bakery and books", ""},
		{"shut", private, false, "cannot reach it", "open TCP port 4711"},
		{"unknown", private, false, "no other node has tried", "node doctor"},
		{"unknown", public, true, "when a second node joins", ""},
		{"unknown", private, true, "when a second node joins", "the first node needs an open port"},
	} {
		status := node.ReachStatus{State: c.state, Relays: []node.RelayStatus{{Operator: "bakery"}, {Operator: "books"}}}
		r := site.Reach{ReachStatus: status, Alone: c.alone, Addrs: []string{c.addr}}
		verdict, advice := reachVerdict(r), reachAdvice(r)
		isUnwanted := c.advice == "" && !advice.IsZero()
		if !strings.Contains(verdict, c.verdict) || !strings.Contains(advice.String(), c.advice) || isUnwanted {
			t.Errorf("%+v: %q, %q", c, verdict, advice)
		}
	}
}
