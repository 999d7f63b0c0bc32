package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node/volume"
	"holdfast/recovery/disks"
	"holdfast/store/disk"
)

// exportMessage is printed by node export at its end.
type exportMessage struct {
	To           string `json:"to"`            // the folder of the copy
	Files        int64  `json:"files"`         // that this run has copied
	Bytes        int64  `json:"bytes"`         // of those files
	FilesSkipped int64  `json:"files_skipped"` // copied by an earlier run
	FilesDamaged int64  `json:"files_damaged"` // that could not be read whole
}

func (exportMessage) MessageType() string { return "node_export" }

// exportCommand is one run of node export.
type exportCommand struct {
	*cli.App
	dir, to string
	away    []string // the volumes that are not there
}

// newExportCommand returns node export.
func newExportCommand(a *cli.App) *cobra.Command {
	e := exportCommand{App: a}
	c := &cobra.Command{
		Use: "export VAULT... --to DIR", Short: "copy this node's part of a vault to another disk, for its owner", Args: cobra.ArbitraryArgs,
		Long: "Copies the vault's shards, ledger and logs, and nothing of other vaults or of the node's keys. The copy\n" +
			"stays encrypted. With the copies of enough holders, holdfast recover --offline opens it with the owner's\n" +
			"kit. The node may run, and keeps all that it has. The same command continues, or adds what is new.",
		Example: "  holdfast node export VAULT --to /mnt/disk/shop",
		RunE:    func(c *cobra.Command, args []string) error { return e.run(c.Context(), args) },
	}
	thisnode.DirFlag(c, &e.dir)
	c.Flags().StringVar(&e.to, "to", "", "the folder for the copy; several holders can use the same one")
	return c
}

func (e *exportCommand) run(ctx context.Context, args []string) error {
	if len(args) == 0 || e.to == "" {
		return exit.WithRemedy(errors.New("a VAULT and --to are needed"), exit.Usage, listVaults())
	}
	if err := thisnode.NeedDir(e.dir); err != nil {
		return err
	}
	vaults, err := vaultsOf(ctx, e.dir, args)
	if err != nil {
		return err
	}
	set, err := e.findVolumes(ctx)
	if err != nil {
		return err
	}
	defer set.Close()
	if err := e.check(set, vaults); err != nil {
		return err
	}
	bar := progress.Start(ctx, e.App, []progress.Stage{{Name: "read", Done: set.BytesRead, Total: func() int64 { return 0 }}}, nil)
	copied, err := set.ExportTo(ctx, e.to, vaults)
	bar.Close()
	if err != nil {
		return exit.WithHint(err, exit.Explain(err).Exit, "check that the folder of --to is writable and has free space; the same command continues")
	}
	e.print(copied)
	return e.judge(set, copied)
}

func (e *exportCommand) findVolumes(ctx context.Context) (*disks.Set, error) {
	volumes, err := volume.Configured(e.dir)
	if err != nil {
		return nil, err
	}
	var from []string
	for _, v := range volumes {
		if _, err := disk.ReadMarker(v.Path); err != nil {
			e.Warn("volume %s cannot be read: %v", v.Name, err)
			e.away = append(e.away, v.Name)
			continue
		}
		from = append(from, v.Path)
	}
	return disks.Find(ctx, disks.Config{From: from, Warn: e.Warn, Terms: e.Terms})
}

func (e *exportCommand) check(set *disks.Set, vaults []ident.CID) error {
	if v := set.Holds(e.to); v != nil {
		return exit.Usagef("--to lies in the node's own volume %s; name a folder on another disk", v.Dir)
	}
	here := set.Vaults()
	for _, vault := range vaults {
		if !slices.Contains(here, vault) {
			return exit.WithRemedy(fmt.Errorf("this node has nothing of vault %s", vault), exit.Failed, listVaults())
		}
	}
	return nil
}

func (e *exportCommand) print(c disks.Copied) {
	e.Report(exportMessage{To: e.to, Files: c.Files, Bytes: c.Bytes, FilesSkipped: c.Skipped, FilesDamaged: c.Damaged}, func() {
		e.Printf("copied %s (%s) to %s%s\n", prose.Plural(int(c.Files), "file"), prose.FormatSize(c.Bytes), cli.FileName(e.to),
			prose.Mark(c.Skipped > 0, fmt.Sprintf("; %d were there already", c.Skipped)))
		if c.Skipped > 0 {
			e.Say("the files that were there were not checked; if you doubt that disk, export to a new folder")
		}
		e.Say("the copy is encrypted, and is only this node's part; ask the vault's other holders to export theirs")
		e.Say("with all parts in that folder, the owner runs: %v", remedy.Command{"recover", "--offline", "--from", e.to, "--phrase-file", "KIT", "--target", "back"})
	})
}

// judge fails if the copy lacks anything that the node should have.
func (e *exportCommand) judge(set *disks.Set, c disks.Copied) error {
	const keep = "keep this copy, and the node's disks; "
	switch {
	case set.Denied():
		return exit.WithHint(errors.New("the copy is incomplete, because this user may not read all of the node's files"), exit.Failed,
			"run the same command as the node's user, or as root")
	case len(e.away) > 0:
		return exit.WithHint(fmt.Errorf("the copy lacks the shards on %s", prose.Some(e.away)), exit.Failed, keep+"mount the volume, and run the same command again")
	case c.Damaged > 0 || set.Unsearched() != "":
		return exit.WithHint(errors.New("the copy is incomplete, because some files could not be read whole"), exit.Failed, keep+"the same command tries those files again")
	}
	return nil
}
