package storecmd

import (
	"slices"

	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/store/seats"
)

// sayWhatBackupsNeed names the folders without which no backup is possible, for an owner who wants to take turns with disks.
func (m *machine) sayWhatBackupsNeed() {
	var needed []string
	for _, f := range m.layout.Folders {
		if seats.Count-len(m.layout.In(f)) < ledger.Quorum(seats.Count) {
			needed = append(needed, f.Path)
		}
	}
	slices.Sort(needed)
	need := "backups now need all disks but one"
	if len(needed) > 0 {
		need = "backups now need " + prose.Some(needed) + " plugged in"
	}
	m.Say("%s; for a disk that you carry away or swap, use %v instead", need, remedy.Command{"offsite", "add"})
}
