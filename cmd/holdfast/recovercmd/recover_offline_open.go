package recovercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/system/shell"
	"holdfast/recovery/disks"
	"holdfast/recovery/offline"
	"holdfast/snapshot"
	"holdfast/store/seats"
	"holdfast/vault/catalog"
)

// deadDisks is a vault on the disks of nodes that do not run.
type deadDisks struct {
	*cli.App
	*offline.Vault
	set     *disks.Set
	damage  *disks.Map
	mapPath string
	copying bool // --copy-to was given
	refused bool // a file that was to be copied
	reused  bool // a copy that an earlier run has made

	uncopied string // Set.Unsearched of the disks that were copied

	apart offline.Apart

	unfinished fromcopy.Unfinished

	plan    *plan
	offsite *fromcopy.Copy    // nil for the disks of nodes
	hosts   *catalog.AllHosts // what a download is for; nil unless that is all hosts
	dry     bool              // only say what it would download
	isSmall bool              // little of the copy is read: see readLittle

	early *wanted                                        // what --first chooses among; nil without that flag
	fetch func(context.Context, *snapshot.Matcher) error // see inOrder; nil unless the download waits for the restore

	source []string // the flags with which another command reads the same
	doubt  error    // why ls or find may have missed snapshots: see noteDoubts

	hasOnlyLogs   bool // all buckets are logs of databases
	isInterrupted bool // an interrupted upload explains all that is missing
}

// mapName is the file in the cache that says which blocks could not be read.
const mapName = "bad-blocks.jsonl"

func openDisks(ctx context.Context, a *cli.App, args []string, f offlineFlags) (_ *deadDisks, err error) {
	cfg, err := offlineKey(ctx, a, args, f)
	if err != nil {
		return nil, err
	}
	a.Offline = true
	d := &deadDisks{App: a, plan: f.plan, copying: f.copyTo != "", damage: &disks.Map{}, source: f.sourceArgs("")}
	if err := d.find(ctx, f.from); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(d.set.Volumes, isOfStore) { // the words alone name no network
		a.SetOwnStore(true)
	}
	if err := d.checkApart(f.restore, f.copyTo); err != nil {
		return nil, err
	}
	volumes := d.set.Volumes // open replaces them by their copies
	if err := d.open(ctx, cfg, f); err != nil {
		return nil, err
	}
	d.findUnfinished(ctx, volumes)
	return d, nil
}

func isOfStore(v *disks.Volume) bool {
	return slices.Contains(strings.Split(filepath.ToSlash(v.Dir), "/"), seats.Subfolder)
}

// open reads the vault from the volumes that were found, and says what they have.
func (d *deadDisks) open(ctx context.Context, cfg offline.Config, f offlineFlags) (err error) {
	d.Hints.Listing = d.listCommand()
	cfg.Disks, cfg.Scratch, cfg.Branch = d.set, d.keepMap(), f.offsite.Branch
	if cfg.AllKeys = f.searchAll; !f.searchAll {
		cfg.Budget = &disks.Budget{Limit: time.Minute, Now: time.Now, Spent: d.warnOfSearch}
	}
	if !d.copying {
		d.set.SpoolIn(cfg.Scratch)
	} else {
		if cfg.Disks, err = d.copyFirst(ctx, cfg, f.copyTo); err == nil {
			err = d.checkApart(f.restore, "") // from the copies, which are read now
		}
	}
	if err == nil {
		err = d.read(ctx, cfg)
	}
	if err == nil {
		err = d.checkNames(ctx, f)
	}
	if err != nil {
		d.closeDisks()
		return fromcopy.ExplainBranch(d.explainOpen(err))
	}
	d.printFindings()
	fromcopy.PrintFork(d.App, d.Fork)
	var volumes []string
	for _, v := range cfg.Disks.Volumes {
		volumes = append(volumes, v.Dir)
	}
	thisstore.WarnOfNewerIn(d.App, volumes, d.ID)
	return nil
}

// offlineKey reads the words or the shares, and the vault's ID if one is given.
func offlineKey(ctx context.Context, a *cli.App, args []string, f offlineFlags) (cfg offline.Config, err error) {
	if len(args) == 1 {
		if cfg.Vault, err = ident.ParseCID(args[0]); err != nil {
			return cfg, exit.Usagef("VAULT: %w", err)
		}
	}
	s, err := f.kitOrShares(ctx, a)
	if len(args) == 0 {
		access.WarnOfUnnamed(a, s.Shares)
	}
	a.SetOwnStore(seats.IsNetwork(s.Kit.Network))
	f.plan.secrets = s
	cfg.Shares, cfg.Entropy, cfg.Vault = s.Shares, s.Kit.Entropy, cmp.Or(cfg.Vault, s.Kit.Vault)
	return cfg, err
}

func (d *deadDisks) find(ctx context.Context, from []string) (err error) {
	d.set, err = disks.Find(ctx, disks.Config{From: from, Map: d.damage, Warn: d.Warn, Terms: d.Terms, Failing: d.warnOfFailing})
	switch {
	case errors.Is(err, fs.ErrPermission):
		return exit.WithHint(err, exit.Failed, d.hintDenied())
	case errors.Is(err, disks.ErrNoVolume):
		return exit.WithHint(err, exit.Usage, d.Terms("give --from a node's folder, or the one that has its folders `shards` and `ledger`", "name the folder that has holdfast-store in it; for an off-site copy, use --offsite"))
	}
	return err
}

// warnOfFailing says how to spare a disk, while there is still time.
func (d *deadDisks) warnOfFailing(dir string) {
	if d.copying {
		return
	}
	d.Warn("%s has a read error, and this run does not read it in order; to read it only once, press Ctrl-C and add --copy-to DIR, a folder on a healthy disk", cli.FileName(dir))
	words := []string{"holdfast"}
	for _, arg := range d.Args {
		words = append(words, shell.Quote(arg))
	}
	command := "run: " + strings.Join(words, " ") + " --copy-to DIR"
	if d.JSON {
		d.Warn("%s", command)
		return
	}
	cli.Writef(d.Err, "%s\n", prose.OneLine(command)) // a warning would be cut
}

func (d *deadDisks) warnOfSearch(path string) {
	d.Warn("stopped repairing %s after a minute; add --search-all, or leave out a disk that you do not trust; the last was %s",
		d.Terms("segments that no ledger entry names", "data that no snapshot names"), cli.FileName(path))
}

func (d *deadDisks) hintDenied() string {
	return d.Terms("a node's", "the store's") + " files belong to the user that ran it: run the same command as root"
}

// keepMap opens the map of bad blocks, and returns a folder for temporary files. A rescue system may
// have no writable cache.
func (d *deadDisks) keepMap() string {
	h, err := cli.Home()
	dir := filepath.Join(h.Cache, "offline")
	if err == nil && d.set.Holds(dir) == nil && d.damage.Keep(filepath.Join(dir, mapName)) == nil {
		d.mapPath = filepath.Join(dir, mapName)
		return dir
	}
	d.Warn("the cache folder cannot be written, so bad blocks are not remembered for the next run; %s sets another", cli.EnvCache)
	return os.TempDir()
}

// copyFirst copies the vault's files from each disk, and returns the volumes in the folder: also those
// that earlier runs have copied from other disks.
func (d *deadDisks) copyFirst(ctx context.Context, cfg offline.Config, dir string) (*disks.Set, error) {
	vaults, err := offline.Identify(ctx, cfg)
	if err != nil {
		return nil, err
	}
	bars := d.watchReading(ctx)
	copied, err := d.set.CopyTo(ctx, dir, vaults)
	bars.Close()
	if err != nil {
		return nil, exit.WithHint(err, exit.Explain(err).Exit, "check that the folder of --copy-to is writable and has free space; the same command continues")
	}
	d.printCopied(copied, dir)
	d.refused, d.uncopied, d.reused = d.set.Denied(), d.set.Unsearched(), copied.Skipped > 0
	err = d.find(ctx, []string{dir})
	return d.set, err
}

func (d *deadDisks) watchReading(ctx context.Context) *progress.Bar {
	return progress.Start(ctx, d.App, []progress.Stage{{Name: "read", Done: d.set.BytesRead, Total: func() int64 { return 0 }}}, nil)
}

func (d *deadDisks) read(ctx context.Context, cfg offline.Config) (err error) {
	defer d.watchReading(ctx).Close()
	d.Vault, err = offline.Open(ctx, cfg)
	return err
}

func (d *deadDisks) explainOpen(err error) error {
	absent := errors.Is(err, offline.ErrNoVault) || errors.Is(err, offline.ErrNoCharter)
	switch {
	case absent && d.denied():
		return exit.WithHint(err, exit.Failed, d.hintDenied())
	case errors.Is(err, offline.ErrNoVault):
		return exit.WithHint(err, exit.NoVault, d.Terms("give the disks of this vault's operators, or the kit of a vault that is on these", "give the disks that the kit names, or the kit of a vault that is on these"))
	case errors.Is(err, offline.ErrRivalSecrets):
		return exit.WithHint(err, exit.Failed, "use the words or a share code, add a disk on which the vault's rules are intact, or leave out the disks that you do not trust")
	case errors.Is(err, offline.ErrNoCharter):
		return exit.WithHint(err, exit.Lost, "check the words, and add "+d.Terms(
			"the whole volume of any node that holds this vault: the vault's rules are in its folder `ledger` and in book.db", "another disk of the store"))
	}
	return err
}

// denied reports whether something may be missing only because this user cannot read it.
func (d *deadDisks) denied() bool { return d.refused || d.set != nil && d.set.Denied() }

// unsearched returns an error if a newer snapshot may be where this user cannot read.
func (d *deadDisks) unsearched() error {
	dir := cmp.Or(d.uncopied, d.set.Unsearched())
	if dir == "" {
		return nil
	}
	return exit.WithHint(fmt.Errorf("%s may have newer snapshots, and could not be searched in full: %w", cli.FileName(dir), fs.ErrPermission),
		exit.Failed, d.hintDenied()+", or give --from only the volumes that you can read")
}

func (d *deadDisks) close() {
	if d.damage.Skipped() {
		d.Warn("blocks that an earlier run could not read were skipped; to try them again, delete %s", cli.FileName(d.mapPath))
	}
	d.Close()
	d.closeDisks()
}

func (d *deadDisks) closeDisks() {
	if d.set != nil && d.offsite == nil { // a copy closes its own
		d.set.Close()
	}
	d.damage.Close()
}
