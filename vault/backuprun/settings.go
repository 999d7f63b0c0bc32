package backuprun

import (
	"os"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/wire"
	"holdfast/snapshot"
	"holdfast/vault/replica/history"
)

// This file holds the rule of which entries carry the machine's settings.

// settingsNote says which entry has carried which settings last. Without it, the next entry carries them again.
type settingsNote struct {
	Entry ident.CID `cbor:"entry"`
	Sum   ident.CID `cbor:"sum"`
}

func (s session) settingsNoteFile() string { return filepath.Join(s.Replica.History.Dir, "settings") }

// dueSettings returns the settings if the next entry has to carry them, and otherwise nil.
//
// SPEC: A writer leaves `settings` out if one of the last 100 entries of its lane has the same, and is not deleted.
func (s session) dueSettings(now snapshot.Settings) snapshot.Settings {
	if now.IsZero() {
		return nil
	}
	var last settingsNote
	p, err := os.ReadFile(s.settingsNoteFile())
	if err != nil || wire.Decode(p, &last) != nil || last.Sum != ident.SumRaw(now) {
		return now
	}
	lane := s.Replica.History.Lanes[s.Device()]
	recent := lane[max(0, len(lane)-snapshot.SettingsEvery):]
	isRecent := slices.ContainsFunc(recent, func(l history.Link) bool { return l.CID == last.Entry })
	if !isRecent || s.isForgotten(last.Entry) {
		return now
	}
	return nil
}

// noteSettings remembers what a final entry has carried, if anything.
func (s session) noteSettings(entry ident.CID, carried snapshot.Settings) {
	if !carried.IsZero() {
		note := wire.MustEncode(settingsNote{Entry: entry, Sum: ident.SumRaw(carried)})
		_ = atomicfile.WriteOwned(s.settingsNoteFile(), note, 0o600) // it only saves room
	}
}
