package deleting

import (
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/offsite/destination"
)

// SayWhatCopiesKeep says until when the off-site copies keep deleted data. Call it only if something is to be deleted.
// It is silent about its own failures: the command meets them too, or status names them.
func SayWhatCopiesKeep(a *cli.App) {
	h, noHome := cli.Home()
	name, noVault := h.Find(a.VaultRef())
	if noHome != nil || noVault != nil || !destination.Any(h, name) {
		return
	}
	p, err := h.Load(name)
	if err != nil {
		return
	}
	records, _ := destination.Open(h, p).List()
	now := a.Clock()
	for _, r := range records {
		until := r.KeepsUntil(now, time.Time{})
		a.Say("the off-site copy at %s keeps deleted data until about %s%s%s", r.Place(), health.Date(until, now),
			prose.Mark(r.Address.IsFolder(), ", or later if its disk is away"),
			prose.Mark(r.LongestLock.After(until), ", and held backups until "+health.Date(r.LongestLock, now)))
	}
}
