package node

import (
	"fmt"
	"slices"

	"holdfast/internal/remedy"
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
		Remedy: remedy.Stepf("%v%v", moreSpace(s.Volumes...), lessData(s)),
	}}
}

// lessData ends a hint with the way to free what the largest user has stored. Only a vault with a quorum can delete.
func lessData(s Status) remedy.Remedy {
	user := s.largest
	canDelete := slices.ContainsFunc(s.Vaults, func(v VaultStatus) bool {
		hasQuorum := v.Report != nil && v.BackupsStopAfter > 0
		return v.Vault == user.Vault.String() && hasQuorum
	})
	if canDelete && !user.Removed {
		return remedy.Stepf("; or ask %s to delete old snapshots", user.Label)
	}
	return remedy.Stepf("; %v shows which vaults take the space", remedy.Command{"node", "usage"})
}

// moreSpace names the cheapest way to more room: a larger offer if the disk of one of some volumes has room for it, and
// otherwise another disk.
func moreSpace(volumes ...volume.Status) remedy.Remedy {
	const megabyte = 1_000_000
	for _, v := range volumes {
		now := max(v.Capacity, v.Used)
		total := v.Used + min(2*now-v.Used, v.DiskFree-volume.ReservedBytes)
		endsAlert := total-now > total/spaceLow
		if v.State == volume.StateServing && v.Fault == "" && endsAlert {
			return remedy.Stepf("the disk has free space, so raise the capacity: %v", remedy.Command{"node", "volume", "resize", v.Name, "--size", fmt.Sprintf("%dMB", total/megabyte)})
		}
	}
	return remedy.Stepf("add a disk: %v", remedy.Command{"node", "volume", "add", "DIR", "--size", "SIZE"})
}
