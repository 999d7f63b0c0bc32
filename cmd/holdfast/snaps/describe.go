package snaps

import (
	"fmt"
	"strings"

	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/vault/catalog"
)

// SourceText names what was backed up in a few words.
func SourceText(snap catalog.Snapshot) string {
	paths := snap.Names()
	if len(paths) > 2 {
		paths = append(paths[:2:2], fmt.Sprintf("%d more", len(paths)-2))
	}
	return strings.Join(paths, ", ")
}

// ClosedLine says whose a snapshot is that this machine cannot open, and why not.
func ClosedLine(s catalog.Snapshot) string {
	at := "time unknown"
	if !s.When().IsZero() {
		at = typed.FormatTime(s.When())
	}
	return fmt.Sprintf("%s  %-25s  closed, of device %s: %s", s.ID()[:8], at, s.Device, prose.Cut(prose.OneLine(s.Closed.Error()), 160))
}

func PathTexts(paths [][]byte) []string {
	var out []string
	for _, p := range paths {
		out = append(out, string(p))
	}
	return out
}
