package thisstore

import (
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/placement/holdings"
	"holdfast/store/seats"
)

// PromiseOf says what a store survives, with the disks as they are mounted now.
func PromiseOf(l seats.Layout) remedy.Remedy {
	l, unsure := l.AsMounted()
	text := promiseText(holdings.PromiseOf(l))
	if len(unsure) == 0 {
		return text
	}
	return remedy.Stepf("The system does not say which disk holds %s, so the folders count as one disk. %v", prose.Some(unsure), text)
}

// Share says how much of a store so many seats are.
func Share(seatCount int) string {
	return [seats.Count + 1]string{"none", "a quarter", "half", "three quarters", "all"}[seatCount]
}

func promiseText(p holdings.Promise) remedy.Remedy {
	if p.DisksMayFail == 0 {
		return remedy.Stepf("It survives mistakes and bad sectors, but not the loss of disk %d or of this machine. To add a disk later: %v", p.Weakest, remedy.Command{"store", "add", "DIR"})
	}
	disks, backups := "one disk", "If a disk with half of the store dies, backups stop until you replace it, which takes the kit."
	if p.DisksMayFail > 1 {
		disks = "any two disks"
	}
	if p.BackupsGoOn {
		backups = "Backups go on without one disk."
	}
	return remedy.Stepf("It survives mistakes and the loss of %s, but not of this machine. %s", disks, backups)
}
