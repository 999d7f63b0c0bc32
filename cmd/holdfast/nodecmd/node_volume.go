package nodecmd

import (
	"context"
	"errors"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
)

func nodeVolume(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "volume", Short: "add, resize, empty and remove the disks of a node",
		Long: "A node can store shards on several disks, called volumes, each identified by a marker. The\n" +
			"volume \"main\" is in the node's folder and also holds the ledgers. The others hold only shards,\n" +
			"and each can be unavailable without affecting the rest. These commands work whether or not the\n" +
			"node is running.",
		Example: "  holdfast node volume add /mnt/disk2 --size 4TB\n  holdfast node volume list\n  holdfast node volume drain disk2\n  holdfast node volume remove disk2",
	}
	c.AddCommand(
		volumeAdd(a), volumeList(a), volumeResize(a),
		volumeVerb(a, nodeconfig.VolumeDrain, "move a volume's shards to the other volumes", a.Sprintf("The volume accepts no new shards, and its shards move to the other volumes. Each is verified\nthere before it is removed here. The drain continues after a restart. When\n%v shows \"drained\", the volume can be removed.\n%v cancels the drain.",
			remedy.Command{"node", "volume", "list"}, remedy.Command{"node", "volume", "resume"})),
		volumeVerb(a, nodeconfig.VolumePause, "close a volume, so that its disk can be taken out", "While a volume is paused, the node reports its shards as neither present nor missing."),
		volumeVerb(a, nodeconfig.VolumeResume, "end a pause or a drain", ""),
		volumeRemove(a),
	)
	return cli.Group(c)
}

func volumeAdd(a *cli.App) *cobra.Command {
	var dir, name, size string
	c := &cobra.Command{
		Use: "add PATH --size SIZE", Short: "add a disk to a node", Args: cli.Exactly(1),
		Long: "Creates an empty volume at PATH, which should be the mount point of a separate disk. If PATH\n" +
			"already holds a volume of this node, it is added with its content.",
		Example: "  holdfast node volume add /mnt/disk2 --size 4TB",
		RunE: func(c *cobra.Command, args []string) error {
			if size == "" {
				return exit.Usagef("--size is needed")
			}
			capacity, err := parseOffer(size)
			if err != nil {
				return err
			}
			path, err := filepath.Abs(args[0])
			if err != nil {
				return err
			}
			if name == "" {
				name = strings.ToLower(filepath.Base(path))
			}
			return changeVolume(c.Context(), a, dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeAdd, Name: name, Path: path, Capacity: capacity})
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().StringVar(&name, "name", "", "name of the volume, from a-z, 0-9 and - (default: the last part of PATH)")
	cli.SizeFlag(c.Flags(), &size, "size", "", "disk space to offer, such as 4TB")
	return c
}

func volumeResize(a *cli.App) *cobra.Command {
	var dir, size string
	c := &cobra.Command{
		Use: "resize NAME --size SIZE", Short: "change how much space a volume offers", Args: cli.Exactly(1),
		Long: "Takes effect at once. If the volume holds more than the new size, its shards stay, and it\n" +
			"accepts no new ones until it is below that size.",
		Example: "  holdfast node volume resize main --size 500GB",
		RunE: func(c *cobra.Command, args []string) error {
			if size == "" {
				return exit.Usagef("--size is needed")
			}
			capacity, err := parseOffer(size)
			if err != nil {
				return err
			}
			return changeVolume(c.Context(), a, dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeResize, Name: args[0], Capacity: capacity})
		},
	}
	thisnode.DirFlag(c, &dir)
	cli.SizeFlag(c.Flags(), &size, "size", "", "disk space to offer, such as 4TB")
	return c
}

func volumeVerb(a *cli.App, do nodeconfig.VolumeVerb, short, long string) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: string(do) + " NAME", Short: short, Long: long, Args: cli.Exactly(1),
		Example: "  holdfast node volume " + string(do) + " disk2",
		RunE: func(c *cobra.Command, args []string) error {
			return changeVolume(c.Context(), a, dir, nodeconfig.VolumeChange{Do: do, Name: args[0]})
		},
	}
	thisnode.DirFlag(c, &dir)
	return c
}

func volumeRemove(a *cli.App) *cobra.Command {
	var dir string
	var lost bool
	c := &cobra.Command{
		Use: "remove NAME", Short: "remove a drained or lost volume", Args: cli.Exactly(1),
		Long: "A volume that still has shards must be drained first. Use --lost if its disk is permanently\n" +
			"gone: the node then reports those shards as missing, and the network rebuilds them. Nothing on\n" +
			"the disk is changed.",
		Example: "  holdfast node volume remove disk2",
		RunE: func(c *cobra.Command, args []string) error {
			return changeVolume(c.Context(), a, dir, nodeconfig.VolumeChange{Do: nodeconfig.VolumeRemove, Name: args[0], Lost: lost})
		},
	}
	thisnode.DirFlag(c, &dir)
	c.Flags().BoolVar(&lost, "lost", false, "the disk and its shards are permanently lost")
	return c
}

func volumeList(a *cli.App) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "list", Short: "show the volumes of a node", Args: cli.Exactly(0),
		Example: "  holdfast node volume list",
		RunE: func(c *cobra.Command, _ []string) error {
			if err := thisnode.NeedDir(dir); err != nil {
				return err
			}
			s, err := node.Ask(c.Context(), dir)
			if errors.Is(err, node.ErrNotRunning) {
				s.Volumes, err = volume.Configured(dir)
				a.Say("the node is not running: showing the volumes in node.toml")
			}
			if err != nil {
				return err
			}
			ShowVolumes(a, s.Volumes)
			return nil
		},
	}
	thisnode.DirFlag(c, &dir)
	return c
}

func changeVolume(ctx context.Context, a *cli.App, dir string, ch nodeconfig.VolumeChange) error {
	if err := thisnode.NeedDir(dir); err != nil {
		return err
	}
	all, err := node.ChangeVolume(ctx, dir, ch)
	if err != nil {
		return err
	}
	ShowVolumes(a, all)
	return nil
}

func ShowVolumes(a *cli.App, all []volume.Status) {
	a.Report(volumesMessage{all}, func() {
		a.Printf("%-12s %10s %10s %10s %10s %8s  %-9s %s\n", "volume", "size", "used", "trash", "free", "shards", "state", "path")
		for _, v := range all {
			a.Printf("%-12s %10s %10s %10s %10s %8d  %-9s %s\n",
				v.Name, prose.FormatSize(v.Capacity), prose.FormatSize(v.Used), prose.FormatSize(v.Trash), prose.FormatSize(v.Free), v.Shards, v.State, v.Path)
			if v.Reason != "" {
				a.Printf("%-12s %s\n", "", v.Reason)
			}
			if v.Fault != "" {
				a.Printf("%-12s takes nothing new: %s\n", "", v.Fault)
			}
		}
	})
}

// parseOffer reads how much of a disk is offered.
func parseOffer(size string) (int64, error) {
	n, err := cli.ParseSize(size)
	switch {
	case err != nil:
		return 0, err
	case n < nodeconfig.MinCapacity:
		return 0, exit.BadValuef("size", "%s is too small; the minimum is %s", size, prose.FormatSize(nodeconfig.MinCapacity))
	case n > nodeconfig.MaxCapacity:
		return 0, exit.BadValuef("size", "%s is too large; the maximum is %s", size, prose.FormatSize(nodeconfig.MaxCapacity))
	}
	return n, nil
}
