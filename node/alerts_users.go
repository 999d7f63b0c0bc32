package node

import (
	"fmt"
	"slices"

	"holdfast/internal/webpage"
	"holdfast/node/volume"
)

// largestUserClause ends a warning about space with the participant that uses the most. It may be empty.
func largestUserClause(s Status) string {
	if s.largest.Bytes == 0 {
		return ""
	}
	return fmt.Sprintf("; %s uses the most of this node, %s", s.largest.Label, webpage.Size(s.largest.Bytes))
}

// ofKeptRoom warns that a participant's backups are about to stop at the kept room, which is before any volume is
// low. Once all volumes are, their own warnings name that participant.
func ofKeptRoom(s Status) []Alert {
	user, low := s.largest, s.Capacity/spaceLow
	if user.Bytes == 0 || user.Left >= low || s.Free < low {
		return nil
	}
	return []Alert{{
		Severity: Warning, Category: "space", about: "kept room",
		Text: fmt.Sprintf("%s uses the most of this node, %s, and may add only %s more; the rest is kept for participants that use less",
			user.Label, webpage.Size(user.Bytes), webpage.Size(user.Left)),
		Hint: moreSpace(s.Volumes...) + lessData(s),
	}}
}

// lessData ends a hint with the way to free what the largest user has stored. Only a vault with a quorum can delete.
func lessData(s Status) string {
	user := s.largest
	canDelete := slices.ContainsFunc(s.Vaults, func(v VaultStatus) bool {
		hasQuorum := v.Report != nil && v.BackupsStopAfter > 0
		return v.Vault == user.Vault.String() && hasQuorum
	})
	if canDelete && !user.Removed {
		return "; or ask " + user.Label + " to delete old snapshots"
	}
	return "; holdfast node usage shows which vaults take the space"
}

// moreSpace names the cheapest way to more room: a larger offer if the disk of one of some volumes has room for it, and
// otherwise another disk.
func moreSpace(volumes ...volume.Status) string {
	const megabyte = 1_000_000
	for _, v := range volumes {
		now := max(v.Capacity, v.Used)
		total := v.Used + min(2*now-v.Used, v.DiskFree-volume.ReservedBytes)
		endsAlert := total-now > total/spaceLow
		if v.State == volume.StateServing && v.Fault == "" && endsAlert {
			return fmt.Sprintf("the disk has room, so raise the capacity: holdfast node volume resize %s --size %dMB", v.Name, total/megabyte)
		}
	}
	return "add a disk: holdfast node volume add DIR --size SIZE"
}
