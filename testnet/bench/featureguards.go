package bench

import (
	"os"
	"path/filepath"

	"holdfast"
)

// This file times the guards against losses, which look at earlier snapshots. The web UI adds no rows: it restores only
// into new folders, and runs a job through the command.

const nightsOfAYear = 365

// yearRows times the guards in a small vault with a snapshot for each night of a year. It has no peers.
func (f *featureRound) yearRows() {
	f.suffix = ", 365 nights"
	f.restic.program = ""
	f.kopia.program = ""
	f.withStores(func() {
		n := f.writeNotes("shop", max(4*filesPerFolder, f.Files/10))
		for range nightsOfAYear * f.Snapshots / defaultHistory {
			f.change(n, n.count/100)
			f.prepare(f.backups(n.dir)...)
		}
		f.row("list of snapshots", f.own.runs("snapshots"))
		f.row("history of a file", f.own.runs("history", n.path(0)))
		f.whileServing(func(s site) { f.row("page: snapshots", s.asksForSnapshots()) }, "ui", "--no-open")
		f.guardRows(n)
	})
}

func (f *featureRound) guardRows(n notes) {
	f.withLibrary(func(v *holdfast.Vault) {
		f.row("Go: list of snapshots", f.inProcess(func() error {
			_, err := v.Snapshots(f.ctx, holdfast.Filter{})
			return err
		}))
		f.mirrorRows(n, v)
		f.dropRows(n, v)
	})
}

// mirrorRows restores over the restore of an earlier snapshot. holdfast replaces a file only once it has found that
// file's content in the past.
func (f *featureRound) mirrorRows(n notes, v *holdfast.Vault) {
	own, restic := f.own.snapshots(n.dir), f.restic.snapshots(n.dir)
	mirror := func(t *tool, id string) job { return t.runs("restore", id+":"+n.dir, "--target", "mirror-"+t.name) }
	f.prepare(mirror(f.own, own.first), mirror(f.restic, restic.first))
	f.row("restore over a mirror of the first night", mirror(f.own, own.before), mirror(f.restic, restic.before))
	f.row("restore over last night's mirror", mirror(f.own, own.newest), mirror(f.restic, restic.newest))
	f.change(n, n.count/1000)
	f.prepare(f.backups(n.dir)...)
	newest := f.own.snapshots(n.dir).newest // so many changes within minutes count as a loss, which stops latest
	f.row("Go: restore over last night's mirror", f.inProcess(func() error {
		_, err := v.Restore(f.ctx, newest, f.path("mirror-"+Holdfast), &holdfast.RestoreOptions{Path: n.dir})
		return err
	}))
}

// dropRows times nights in which a folder has become a link, so that its files drop out of the backup.
func (f *featureRound) dropRows(n notes, v *holdfast.Vault) {
	f.moveBehindLink(n, 1)
	f.row("a night in which a folder drops out", f.backups(n.dir)...)

	jobs := f.path("jobs.toml")
	f.write(jobs, []byte("[jobs.shop]\npaths = ['"+n.dir+"']\n"))
	run := f.own.runs("run", "shop", "--config", jobs)
	f.prepare(run)
	f.moveBehindLink(n, 2)
	f.row("a job's night in which a folder drops out", run)

	f.moveBehindLink(n, 3)
	f.row("Go: a night in which a folder drops out", f.inProcess(func() error {
		_, err := v.Backup(f.ctx, []string{n.dir}, nil)
		return err
	}))
}

// moveBehindLink moves a folder out of the tree, and leaves a link to it.
func (f *featureRound) moveBehindLink(n notes, folder int) {
	from := filepath.Dir(n.path(folder * filesPerFolder))
	to := f.path("moved-" + filepath.Base(from))
	f.do(func() error { return os.Rename(from, to) })
	f.do(func() error { return os.Symlink(to, from) })
}
