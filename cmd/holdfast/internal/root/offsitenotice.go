package root

import (
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/internal/alarm/health"
	"holdfast/internal/format/prose"
	"holdfast/internal/vault/offsite/destination"
)

// deletingCommands are those that delete or erase, or ask for that.
func deletingCommands() []string {
	return []string{"forget", "prune", "rewrite", "compact", "bucket forget", "release run", "store free"}
}

// withOffsiteNotice has each of them say first until when the off-site copies keep the data.
func withOffsiteNotice(a *cli.App, root *cobra.Command) {
	var visit func(*cobra.Command)
	visit = func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			visit(sub)
		}
		if run := c.RunE; run != nil && cli.IsUnder(c, deletingCommands()...) {
			c.RunE = func(c *cobra.Command, args []string) error {
				sayWhatCopiesKeep(a)
				return run(c, args)
			}
		}
	}
	visit(root)
}

// sayWhatCopiesKeep is silent about its own failures: the command meets them too, or status names them.
func sayWhatCopiesKeep(a *cli.App) {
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
		a.Say("the off-site copy at %s keeps what is erased here today until about %s, and what is erased later for as long%s%s", r.Address, health.Date(until, now),
			prose.Mark(r.LongestLock.After(until), "; a held state can stay until "+health.Date(r.LongestLock, now)),
			prose.Mark(r.Address.IsFolder(), "; a disk that is away counts from its return"))
	}
}
