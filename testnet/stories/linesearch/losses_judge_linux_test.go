//go:build slow

package linesearch

import (
	"crypto/sha256"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"holdfast/erasure"
	"holdfast/health/situation"
	"holdfast/snapshot"
	"holdfast/testnet/stories/streettest"
	"holdfast/vault/status"
)

// This file holds the checks of a bad week. They go by the screen, the nodes' own counts, and restored bytes.

const (
	// keptFree is what a node may withhold from a backup: its last tenth, and the room for ledgers.
	keptFree = nodeSize/10 + mb/2
	// noUpload is how much the nodes may grow without any file's data.
	noUpload = 100_000
)

var (
	acknowledgement = regexp.MustCompile(`job \S+ succeeded|first snapshot is saved`)
	eviction        = regexp.MustCompile(`holdfast node evict`)
	keepsOldKit     = regexp.MustCompile(`(?i)keep the old kit.*let no operator evict`)
	oldVaultName    = regexp.MustCompile(`The old vault is now called ([\w-]+)`)
	snapshotID      = regexp.MustCompile(`"short_id":"(\w+)"`)
)

// contents has the name and the hash of each file in a folder.
type contents string

func (t *town) contentsOf(dir string) (all contents) {
	files, err := os.ReadDir(dir)
	t.Must(err)
	for _, f := range files {
		data, err := os.ReadFile(filepath.Join(dir, f.Name()))
		t.Must(err)
		all += contents(fmt.Sprintf("%s %x\n", f.Name(), sha256.Sum256(data)))
	}
	return all
}

// freeRoom is what the running nodes have.
type freeRoom struct {
	used int64 // at all of them
	fits int64 // the size of the files that a new vault surely takes
}

func (t *town) room() (r freeRoom) {
	least := int64(math.MaxInt64)
	for _, p := range t.operators() {
		st := p.machine.NodeStatus()
		r.used, least = r.used+st.Used, min(least, st.Free)
	}
	code, err := erasure.ForOperators(len(t.operators()))
	t.Must(err)
	r.fits = (least - keptFree) * int64(code.K)
	return r
}

// judgeRefusal checks a move that has stopped for lack of room before today's files were saved.
func (p *person) judgeRefusal(r streettest.Result, before freeRoom) {
	if !p.resumed.IsZero() || !r.Advice.Failure.Plan.Has(situation.KindOf(status.StepMoreSpace)) {
		return
	}
	if today := int64(p.photos + p.orders); today <= before.fits {
		p.Errorf("%s is refused, although its %d bytes fit the room for %d", p.name, today, before.fits)
	}
	if grown := p.room().used - before.used; grown > noUpload {
		p.Errorf("%s is told what to offer only after an upload of %d bytes", p.name, grown)
	}
}

// judgeEnd checks that a finished move and status agree about the old vault. From then on, its kit counts only if they say to keep it.
func (p *person) judgeEnd(screen string) {
	later := p.look("status", "--vault", p.find(oldVaultName, screen)).Out
	keeps := keepsOldKit.MatchString(screen)
	for _, text := range []string{screen, later} {
		if eviction.MatchString(text) == keeps {
			p.Errorf("%s must be told either to keep the old kit or to evict, by the move and by status alike", p.name)
		}
	}
	if before, _, named := strings.Cut(screen, "holdfast node evict"); named && !strings.Contains(before, "The copy was read back") {
		p.Errorf("%s is told to evict before anything was read back", p.name)
	}
	p.needsOldKit = keeps
}

// nextNight runs the job once all shops have moved. If their histories have taken the free room, its hint must bring more.
func (p *person) nextNight() {
	const change = 100_000
	p.write("note", change)
	count, fits := len(p.saved), change <= p.room().fits
	r := p.look("run")
	if r.Code != 0 && !fits {
		r = p.look(p.follow(r, []string{"run"})...)
	}
	if p.read(p.must(r).Out); len(p.saved) == count {
		p.Errorf("the job of %s has saved no snapshot", p.name)
	}
}

// audit restores every acknowledged backup on an empty machine, with the kits that the owner was told to keep.
func (p *person) audit() {
	lacking := map[contents]bool{}
	for _, c := range p.saved {
		lacking[c] = true
	}
	if p.newKit != "" {
		p.restoreAll(p.newKit, lacking)
	}
	if p.needsOldKit && len(lacking) > 0 {
		p.restoreAll(p.oldKit, lacking)
	}
	for i, c := range p.saved {
		if lacking[c] {
			p.Errorf("%s has lost its acknowledged backup %d of %d", p.name, i+1, len(p.saved))
		}
	}
}

func (p *person) restoreAll(kit string, lacking map[contents]bool) {
	m := p.auditor
	p.Must(os.RemoveAll(m.Dir))
	p.Must(os.Mkdir(m.Dir, 0o700))
	for _, op := range p.operators() {
		op.machine.Machine.SetLine(m.Line)
		defer op.machine.Machine.SetLine(shopLine())
	}
	m.Run("recover", "--phrase-file", kit)
	for _, id := range snapshotID.FindAllStringSubmatch(m.Run("snapshots", "--json").Out, -1) {
		target := m.Path(id[1])
		if r := m.Try(p.Context(), "restore", id[1]+":"+snapshot.PathIn(p.folder), "--target", target); r.Code == 0 { // a checkpoint may lack the folder
			delete(lacking, p.contentsOf(target))
		}
	}
}
