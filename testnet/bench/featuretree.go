package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

const treeNights = 12

// treeRows times what people do with a tree of small files that has a dozen snapshots.
func (f *featureRound) treeRows() {
	f.withStores(func() {
		n := f.nights(f.Files, treeNights, f.Files/100)
		f.searchRows(n)
		f.restoreRows(n)
		f.whileMounted(n.dir, func(m mounts) {
			f.row("mount: list all files", m.each(statAll)...)
			f.row("mount: read small files", m.each(func(dir string) error { return readAll(filepath.Join(dir, "part-0")) })...)
		})
		f.webDAVRows(n)
		f.row("check", f.checks()...)
		f.row("check --read-data of small files", f.fullChecks()...)
		f.row("drill", f.own.runs("drill"))
		f.offsiteRows("small files", n.dir, "part-0")
		f.copyRows()
		f.deletionRows(n)
	})
}

// agedRows repeats the rows that could grow with a vault's past.
func (f *featureRound) agedRows() {
	f.suffix = ", aged"
	f.withStores(func() {
		n := f.nights(max(4*filesPerFolder, f.Many), f.Snapshots, f.Many/1000)
		f.searchRows(n)
		f.guardRows(n)
		f.row("check", f.checks()...)
		f.copyRows()
		f.deletionRows(n)
	})
}

// change writes the first note anew, and so many others.
func (f *featureRound) change(n notes, others int) {
	f.write(n.path(0), n.text())
	for range others {
		f.write(n.path(n.random.IntN(n.count)), n.text())
	}
}

// nights backs up a new tree so many times, with some changes before each later backup.
func (f *featureRound) nights(files, nights, changes int) notes {
	f.Progress(fmt.Sprintf("make %d snapshots of %d files", nights, files))
	n := f.writeNotes("shop", files)
	f.row("first backup of small files", f.backups(n.dir)...)
	for range nights - 2 {
		f.change(n, changes)
		f.prepare(f.backups(n.dir)...)
	}
	f.change(n, changes)
	f.row("a night with a few changes", f.backups(n.dir)...)
	return n
}

// searchRows times the commands and the page that look into snapshots.
func (f *featureRound) searchRows(n notes) {
	own, restic, kopia := f.own.snapshots(n.dir), f.restic.snapshots(n.dir), f.kopiaRoots(n.dir)
	one, name, folder := n.path(0), filepath.Base(n.path(0)), filepath.Dir(noteName(0))
	f.row("list of snapshots", f.own.runs("snapshots"), f.restic.runs("snapshots"), f.kopia.runs("snapshot", "list"))
	f.row("ls -l of all files", f.own.runs("ls", "latest", "-l"), f.restic.runs("ls", "latest", "-l"), f.kopia.runs("ls", "-lr", kopia.newest))
	f.row("ls of one folder", f.own.runs("ls", "latest", filepath.Dir(one)), f.restic.runs("ls", "latest", filepath.Dir(one)),
		f.kopia.runs("ls", kopia.newest+"/"+folder))
	resticFinds := f.restic.runs("find", name).once()
	f.row("find", f.own.runs("find", name), resticFinds)
	f.row("history of a file", f.own.runs("history", one), f.restic.runs("find", one), f.kopia.runs("snapshot", "list", one))
	f.row("diff", f.own.runs("diff", own.before, own.newest), f.restic.runs("diff", restic.before, restic.newest),
		f.kopia.runs("diff", kopia.before, kopia.newest))
	f.row("stats", f.own.runs("stats"), f.restic.runs("stats", "--mode", "raw-data"), f.kopia.runs("snapshot", "list", n.dir, "--storage-stats"))
	f.row("restore of one file", f.own.runs("restore", "latest", "--target", "one-own", "--include", one),
		f.restic.runs("restore", "latest", "--target", "one-restic", "--include", one), f.kopia.runs("restore", kopia.newest+"/"+noteName(0), "one-kopia"))
	f.pageRows(name, resticFinds)
}

func (f *featureRound) restoreRows(n notes) {
	root, whole := f.kopiaRoots(n.dir).newest, "latest:"+n.dir
	for _, kind := range []string{"tar", "zip"} {
		f.row("dump as "+kind, f.own.runs("dump", whole, "--archive", kind), f.restic.runs("dump", "latest", n.dir, "--archive", kind),
			f.kopia.runs("restore", root, "dump."+kind))
	}
	matching := func(t *tool) job {
		return t.runs("restore", "latest", "--target", "some-"+t.name, "--include", "*17.txt")
	}
	f.row("restore by a pattern", matching(f.own), matching(f.restic))
	all := func(t *tool) job { return t.runs("restore", whole, "--target", "all-"+t.name) }
	f.row("restore of small files", all(f.own), all(f.restic), f.kopia.runs("restore", root, "all-kopia"))
	// By default, both programs compare the content. kopia cannot.
	f.row("restore over equal files", all(f.own), all(f.restic))
}

// offsiteRows copies the store into a folder, and recovers a part of the newest backup of dir from there without a cache.
func (f *featureRound) offsiteRows(what, dir, part string) {
	folder, kopiaFolder := f.path("offsite"), f.path("offsite-kopia")
	f.prepare(f.own.runs("offsite", "add", folder, "--no-locks", "--no-copy"))
	f.do(func() error { return os.Mkdir(kopiaFolder, 0o700) })
	copies := []job{f.own.runs("offsite", "run"), f.kopia.runs("repository", "sync-to", "filesystem", "--path", kopiaFolder)}
	f.row("off-site copy of "+what, copies...)
	f.row("off-site copy of "+what+", nothing new", copies...)
	fresh := f.holdfastOn(f.loneMachine(f.path("fresh")).client)
	wanted := "latest:" + filepath.Join(dir, part)
	f.row("recovery of "+what+" from that copy",
		fresh.runs("recover", "--offsite", folder, "--phrase-file", f.kit(), "--snapshot", wanted, "--target", "back-own"),
		f.restic.runs("restore", wanted, "--target", "back-restic", "--cache-dir", "fresh-cache"))
}

func (f *featureRound) copyRows() {
	for _, name := range []string{"copied", "imported"} {
		f.prepare(f.own.runs("vault", "create", name, "--yes", "--no-paper", "--kit", name+".txt"))
	}
	second := []string{"--repo", f.path("restic-copy"), "--from-repo", f.path("restic")}
	f.prepare(f.restic.runs(slices.Concat([]string{"init", "--copy-chunker-params"}, second)...))
	ownCopies := f.own.runs("copy", "--vault", vaultName, "--to", "copied")
	resticCopies := f.restic.runs(slices.Concat([]string{"copy"}, second)...)
	firstCopy := resticCopies.once()
	f.row("copy", ownCopies, firstCopy)
	f.row("copy, nothing new", ownCopies, resticCopies)
	if f.restic.program == "" {
		return
	}
	importer := *f.own
	importer.env = slices.Concat(f.own.env, []string{resticPassword})
	f.row("import restic, beside its copy", importer.runs("import", "restic", f.path("restic"), "--vault", "imported"), firstCopy)
}

// deletionRows times deletions until their space is free.
func (f *featureRound) deletionRows(n notes) {
	now := func(args ...string) job {
		return f.own.runs(slices.Concat(args, []string{"--vault", vaultName, "--now", "--yes", "--phrase-file", f.kit()})...)
	}
	const kept = 3
	keep := strconv.Itoa(kept)
	unwanted := n.path(1)
	maintenance := f.kopia.runs("maintenance", "run", "--full", "--safety", "none")
	f.row("forget, only the list", f.own.runs("forget", "--vault", vaultName, "--keep-last", keep),
		f.restic.runs("forget", "--keep-last", keep, "--dry-run"), f.kopia.runs("snapshot", "expire", n.dir))
	f.row("rewrite without one file", now("rewrite", "--exclude", unwanted),
		f.restic.runs("rewrite", "--forget", "--exclude", unwanted).then(f.restic.runs("prune")),
		f.kopia.runs("snapshot", "fix", "remove-files", "--filename", filepath.Base(unwanted), "--commit").then(maintenance))
	onlyLatest := strings.Fields("--keep-hourly 0 --keep-daily 0 --keep-weekly 0 --keep-monthly 0 --keep-annual 0")
	f.prepare(f.kopia.runs(slices.Concat([]string{"policy", "set", n.dir, "--keep-latest", keep}, onlyLatest)...))
	f.row("forget --now", now("forget", "--keep-last", keep), f.restic.runs("forget", "--keep-last", keep),
		f.kopia.runs("snapshot", "expire", n.dir, "--delete"))
	f.row("compact --now", now("compact", "--max-unused", "20%"), f.restic.runs("prune"), maintenance)
}
