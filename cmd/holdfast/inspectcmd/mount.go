package inspectcmd

import (
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/view/mount"
	"holdfast/vault/view/tree"
)

func MountCommand(a *cli.App) *cobra.Command {
	s := &serving{a: a}
	var o mount.Options
	c := &cobra.Command{
		Use: "mount DIR", Short: "show all snapshots as read-only folders", Args: cli.Exactly(1),
		Long: "Mounts the snapshots at an empty folder, under ids, snapshots (by time), hosts, tags and latest,\n" +
			"until Ctrl-C or umount. A vault's buckets are under buckets. Data is fetched when it is read.\n" +
			"It needs FUSE; holdfast browse does not.",
		Example: "  holdfast mount /mnt/backups\n  holdfast mount /mnt/backups --host web-01",
		RunE: func(c *cobra.Command, args []string) error {
			dir := args[0]
			if err := mount.CheckFolder(dir); err != nil {
				return explainMount(err)
			}
			return s.run(c.Context(), func(t *tree.Tree) error {
				o.Ready = func() { tellMounted(a, dir, len(t.Snapshots()), t.HasBuckets()) }
				return explainMount(mount.Serve(c.Context(), t, dir, o))
			})
		},
	}
	s.flags(c)
	c.Flags().BoolVar(&o.AllowOther, "allow-other", false, "let other users read what the stored owners and permissions allow them")
	return c
}

// mountedMessage is printed by mount when the folder can be read.
type mountedMessage struct {
	cli.Path
	Snapshots int `json:"snapshots"` // that the mount shows
}

func (mountedMessage) MessageType() string { return "mounted" }

func tellMounted(a *cli.App, dir string, snapshots int, buckets bool) {
	a.Record(mountedMessage{cli.PathOf(dir), snapshots})
	a.Say("%s%s mounted at %s; Ctrl-C unmounts", prose.Plural(snapshots, "snapshot"), prose.Mark(buckets, " and the buckets"), dir)
}

func explainMount(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, mount.ErrFolder):
		return exit.WithHint(err, exit.Usage, "make one with mkdir; if an earlier mount is still there, remove it with umount or fusermount3 -u")
	case errors.Is(err, mount.ErrUnavailable):
		return exit.WithRemedy(err, exit.Failed,
			remedy.Stepf("%v works without FUSE; mount needs fuse3 or macFUSE, a folder of your own, and for --allow-other user_allow_other in /etc/fuse.conf", remedy.Command{"browse"}))
	}
	return exit.WithHint(err, exit.Failed, "remove the mount with umount or fusermount3 -u")
}
