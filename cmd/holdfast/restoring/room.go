package restoring

import (
	"maps"
	"slices"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/mounts"
)

// neededRoom is what a dry run would take up over all its snapshots, by folder; see restorer.Summary.Room.
type neededRoom map[string]int64

func (n neededRoom) add(more map[string]int64) {
	for folder, bytes := range more {
		n[folder] += bytes
	}
}

// warn names each disk that has too little room.
func (n neededRoom) warn(a *cli.App) {
	first, total := map[string]string{}, map[string]int64{} // a folder stands for all that share its free space
	for _, folder := range slices.Sorted(maps.Keys(n)) {
		space := mounts.SpaceOf(folder)
		if first[space] == "" {
			first[space] = folder
		}
		total[first[space]] += n[folder]
	}
	for _, folder := range slices.Sorted(maps.Keys(total)) {
		if free := diskspace.Free(folder); total[folder] > free {
			a.WarnAs(messages.WarnLittleRoom, "the target is too small: the restore needs about %s on the disk of %s, which has %s free",
				prose.FormatSize(total[folder]), cli.FileName(folder), prose.FormatSize(free))
		}
	}
}
