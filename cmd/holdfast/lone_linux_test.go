package main

import (
	"crypto/rand"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/ptytest"
	"holdfast/internal/dev/race"
)

var (
	networkWord = regexp.MustCompile(`(?i)\b(seat|operator|member|charter|quorum|certificate|certified|lane|segment|shard|node|ledger)s?\b`)
	// Paths, flags and commands keep their names.
	keptName = regexp.MustCompile(`\S*/\S*|--[a-z-]+|holdfast (node|operator)\b`)
	// The 24 words count as markup, since "seat", "member" and "segment" can be among them.
	markup = regexp.MustCompile(`(?s)<!--.*?-->|<style>.*?</style>|<ol class="words".*?</ol>|phrase:( [a-z]+){24}|<[^>]*>`)
)

// TestLoneOwner types the everyday commands of a person with three disks and an off-site disk, on good days and bad
// ones. He must read of no part of a network.
func TestLoneOwner(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "starts the program dozens of times")
	t.Parallel()
	o := newLoneOwner(t)
	o.setsUp()
	o.looksAround()
	o.deletes()
	o.hasRot()
	o.losesDisk()
	o.losesData()
	o.losesMachine()
	o.losesFolders()
}

func (o *loneOwner) setsUp() {
	o.types("--help", "\n  run ")
	o.writes("shop/orders")
	o.types("setup shop --store a --store b --store c --kit kit --yes --no-schedule --no-notify --no-dumps", "Setup is complete")
	page, err := os.ReadFile(filepath.Join(o.dir, "kit.html"))
	o.check(err)
	o.reads("the kit's page", markup.ReplaceAllString(string(page), " "))
	o.writes("shop/orders")
	o.types("run", "job shop succeeded")
	o.writes("shop/orders")
	o.types("backup shop", "durable")
	o.types("offsite add copy --no-locks", "copy")
}

func (o *loneOwner) looksAround() {
	o.types("snapshots", "3 snapshots")
	o.types("ls latest", "orders")
	o.types("find orders", "found")
	o.types("diff latest latest", "")
	o.types("status", "vault shop")
	o.types("whatif", "disk=FOLDER")
	o.types("whatif --lose disk=nowhere", "nothing that stores this vault has that name")
	o.types("whatif --lose machine=this", "3 snapshots")
	o.types("check --read-data", "every byte is there")
	o.types("check --audit", "every byte is there")
	o.types("repair", "nothing is missing")
	o.types("stats", "stored size")
	o.types("drill", "drill passed")
	o.types("vault show", "kept in")
	o.types("store list", "holds half of the store")
	o.types("offsite list", "copy")
	o.types("offsite check copy", "copy")
	o.keepsDetails(o.onTerminal("check --verbose"))
	o.keepsDetails(o.onTerminal("check --json"))
	o.keepsDetails(o.piped("check"))
}

func (o *loneOwner) deletes() {
	second := strings.Split(o.piped("snapshots -q"), "\n")[1][:8]
	o.types("hold latest --until 1d", "held until")
	o.types("hold list", "held until")
	o.types("forget --keep-last 1 --dry-run", "nothing was changed")
	o.types("forget "+second+" --apply --phrase-file kit", "deletion requested")
	request := o.piped("release list -q")[:8]
	o.types("release show "+request, "1 snapshot")
	o.types("release veto "+request+" --phrase-file kit", "vetoed")
	o.types("forget "+second+" --now --phrase-file kit --yes", "deleted 1 snapshot")
	o.writes("shop/film")
	o.types("run shop", "succeeded")
	rewrite := "rewrite --exclude film --now --phrase-file kit --yes"
	o.types(rewrite, "turn this store into a network", "holdfast config change shop --add-exclude film")
	o.types("config change shop --add-exclude film", "is changed")
	o.types("backup shop", "durable")
	if strings.Contains(o.types(rewrite, "deleted 1 replaced snapshot"), "config change") {
		o.Error("rewrite advises an exclusion that the job has")
	}
	o.types("release list --all", "done")
	o.types("trash list", "trash")
	o.types("compact", "")
	o.types("offsite run", "copy")
}

func (o *loneOwner) hasRot() {
	o.rots("a")
	o.types("check --read-data", "corrupt")
	o.types("repair", "nothing is missing")
}

func (o *loneOwner) losesDisk() {
	o.types("store stop", "stopped")
	o.check(os.Rename(filepath.Join(o.dir, "a"), filepath.Join(o.dir, "dead")))
	for _, line := range []string{"status", "run shop", "snapshots", "check", "repair --timeout 0s", "doctor", "restore latest --target early"} {
		o.types(line, "missing")
	}
	o.types("whatif --lose machine=this", "missing")
	o.types("store replace a d --phrase-file kit --yes", "same kit")
	if strings.Contains(o.types("status", "job shop FAILED", "disks work again", "next: holdfast run shop"), "plug in") {
		o.Error("status asks for the disk that has been replaced")
	}
	o.types("repair", "nothing is missing")
	o.types("run shop", "succeeded")
	o.types("store add e --phrase-file kit --yes", "has space")
	o.types("news", "")
}

func (o *loneOwner) losesData() {
	o.rots("b", "c", "d", "e")
	o.types("restore latest --target back", "too few pieces")
	o.types("check --read-data", "not safe")
	o.types("status", "not safe")
	o.types("drill", "FAILED")
	o.types("offsite run", "put back")
}

func (o *loneOwner) losesMachine() {
	o.types("store stop", "stopped")
	o.home = "new-machine"
	o.types("recover --phrase-file kit --offsite copy --target from-copy", "restored 1 file", "the files are in from-copy/", "it already has files")
	o.types("recover --phrase-file kit --offline --store b --target from-one", "too few")
	o.types("recover --phrase-file kit --offline --from shop --target from-none", "no backups")
	o.types("recover --phrase-file kit --store b --store c --store d --store e --target from-all", "restored 1 file")
}

// losesFolders loses the metadata too, so that a snapshot cannot even be listed.
func (o *loneOwner) losesFolders() {
	o.types("store stop", "stopped")
	shards, err := filepath.Glob(filepath.Join(o.dir, "[b-e]/*/*/volume/shards/*/*/*"))
	o.check(err)
	for _, path := range append(shards, filepath.Join(o.dir, o.home+"-cache")) {
		o.check(os.RemoveAll(path))
	}
	o.types("ls latest", "error")
	o.types("restore latest --target nothing", "error")
	o.types("check", "not safe")
}

// loneOwner runs the program in a folder of his own.
type loneOwner struct {
	*testing.T
	dir, home string
}

func newLoneOwner(t *testing.T) *loneOwner {
	o := &loneOwner{T: t, dir: t.TempDir(), home: "machine"}
	for _, name := range []string{"shop", "a", "b", "c", "d", "e", "copy"} {
		o.check(os.Mkdir(filepath.Join(o.dir, name), 0o700))
	}
	t.Cleanup(func() { o.piped("store stop") })
	return o
}

func (o *loneOwner) check(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

func (o *loneOwner) command(line string) *exec.Cmd {
	cmd := exec.Command("holdfast", strings.Fields(line)...)
	home := filepath.Join(o.dir, o.home)
	cmd.Dir, cmd.Env = o.dir, append(os.Environ(), "HOLDFAST_HOME="+home, "HOLDFAST_CACHE="+home+"-cache")
	return cmd
}

func (o *loneOwner) piped(line string) string {
	out, _ := o.command(line).Output() // the callers judge by what is printed
	return string(out)
}

func (o *loneOwner) onTerminal(line string) string {
	screen, program, err := ptytest.Open()
	o.check(err)
	defer screen.Close()
	cmd := o.command(line)
	cmd.Stdout, cmd.Stderr = program, program
	o.check(cmd.Start())
	o.check(program.Close())
	shown, _ := io.ReadAll(screen) // a terminal ends with an error
	_ = cmd.Wait()                 // other tests hold the exit codes
	return strings.ReplaceAll(string(shown), "\r", "")
}

// types runs a command line. What it must show proves that the owner is in the state that the test means.
// It returns what was shown, on one line.
func (o *loneOwner) types(line string, shows ...string) string {
	o.Helper()
	shown := o.onTerminal(line)
	o.Logf("$ holdfast %s\n%s", line, shown)
	flat := strings.Join(strings.Fields(shown), " ")
	for _, part := range shows {
		isShown := strings.Contains(shown, part) || strings.Contains(flat, part)
		if !isShown || strings.Contains(shown, "unknown flag") {
			o.Errorf("holdfast %s does not show %q", line, part)
		}
	}
	o.reads("holdfast "+line, shown)
	return flat
}

func (o *loneOwner) reads(source, text string) {
	o.Helper()
	for line := range strings.Lines(text) {
		if networkWord.MatchString(keptName.ReplaceAllString(line, "")) {
			o.Errorf("%s speaks of a network: %s", source, line)
		}
	}
}

func (o *loneOwner) keepsDetails(shown string) {
	o.Helper()
	if !strings.Contains(shown, "shards") {
		o.Errorf("the count of shards is missing from:\n%s", shown)
	}
}

// fileSize gives shards that rots can tell from those of metadata.
const fileSize = 200_000

func (o *loneOwner) writes(name string) { o.overwrite(filepath.Join(o.dir, name), 0, fileSize) }

// rots damages all shards of files' data in some folders of the store.
func (o *loneOwner) rots(folders ...string) {
	for _, folder := range folders {
		o.check(filepath.WalkDir(filepath.Join(o.dir, folder), func(path string, entry fs.DirEntry, _ error) error {
			info, err := entry.Info()
			isShard := err == nil && strings.Contains(path, "/shards/")
			if isShard && info.Size() > fileSize/4 {
				o.check(os.Chmod(path, 0o600))
				o.overwrite(path, fileSize/20, fileSize/8)
			}
			return nil
		}))
	}
}

func (o *loneOwner) overwrite(path string, offset, size int64) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	o.check(err)
	defer f.Close()
	_, err = io.CopyN(io.NewOffsetWriter(f, offset), rand.Reader, size)
	o.check(err)
}
