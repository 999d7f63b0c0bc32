//go:build slow

package web

import (
	"strings"
	"testing"

	"holdfast/node"
	"holdfast/node/backupwatch"
	"holdfast/placement/margin"
)

func TestTheNodePageHasEachParticipantsBackups(t *testing.T) {
	weak := &margin.Report{Margin: margin.Margin{BackupsStopAfter: 1, DataGoneAfter: 3}, Level: margin.Critical}
	backups := &backupwatch.Report{
		Participants: []backupwatch.Participant{
			{Label: "<cafe>", State: backupwatch.Silent, Vaults: []backupwatch.Vault{
				{ID: "bafy-new-vault", LastBackup: noon.Add(-4 * day), Bytes: 3 << 30},
				{ID: "bafy-old-vault", LastBackup: noon.Add(-40 * day), Older: true, Margin: weak},
			}},
			{Label: "kiosk", State: backupwatch.None},
		},
		Unclaimed: []backupwatch.Vault{{ID: "bafy-no-owner"}},
	}
	m := newMachine(t, nil).withNode(node.Status{Backups: backups}, nil).serve()
	text := m.until("/node", "Backups of the participants")
	for _, want := range []string{
		"&lt;cafe&gt;", "has stopped backing up", "..ew-vault", "older vault", "The safety margin is reduced", "kiosk", "no backup yet", "Owner not known", "</html>",
	} {
		_, rest, found := strings.Cut(text, want)
		if !found {
			t.Fatalf("%q is missing, or comes too early:\n%s", want, text)
		}
		text = rest
	}
}
