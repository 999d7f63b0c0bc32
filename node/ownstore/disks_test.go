//go:build slow

package ownstore

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func acceptGaps(context.Context, Gaps) error { return nil }

// history is a store whose disks change, with every path that it has ever used.
type history struct {
	Store
	t      *testing.T
	random *rand.Rand
	paths  []string
	first  map[int]ledger.NodeCertificate // by seat
	lost   map[ident.PublicKey]string     // vote keys, and the folders that keep them
}

// change adds or replaces a folder. The first attempt is interrupted at a random step.
func (h *history) change() {
	l, err := h.Layout()
	must(h.t, err)
	r := Replacement{Old: l.Folders[h.random.IntN(len(l.Folders))], Path: h.t.TempDir(), Review: acceptGaps}
	if other := l.FolderOf(l.Seats[h.random.IntN(seats.Count)]); other != r.Old {
		r.To = map[int]seats.Folder{1 + h.random.IntN(seats.Count): other}
	}
	h.paths = append(h.paths, r.Path)
	run := func(ctx context.Context, tell func(string)) error { return h.Replace(ctx, r, tell) }
	switch h.random.IntN(3) {
	case 0:
		a := Addition{Path: r.Path, Seats: h.random.Perm(seats.Count + 1)[:h.random.IntN(3)], VolumeOf: 1 + h.random.IntN(seats.Count)}
		run = func(ctx context.Context, tell func(string)) error { return h.Add(ctx, a, tell) }
	case 1:
		r.Lost = l.In(r.Old)
		for _, seat := range r.Lost {
			h.lost[h.certificate(l, seat).Vote] = l.NodeDir(seat)
		}
		must(h.t, os.Rename(r.Old.Dir(), r.Old.Dir()+".away"))
		defer os.Rename(r.Old.Dir()+".away", r.Old.Dir())
	}
	ctx, interrupt := context.WithCancel(h.t.Context())
	defer interrupt()
	if err := run(ctx, func(string) {
		if h.random.IntN(2) == 0 {
			interrupt()
		}
	}); !errors.Is(err, context.Canceled) {
		must(h.t, err)
	}
	must(h.t, run(h.t.Context(), func(string) {}))
}

func (h *history) certificate(l seats.Layout, seat seats.Seat) ledger.NodeCertificate {
	keys, err := identity.ReadKeys(l.NodeDir(seat))
	must(h.t, err)
	return keys.Cert
}

// check gives all folders, old and new, to an empty home in a random order.
func (h *history) check() {
	h.random.Shuffle(len(h.paths), func(i, j int) { h.paths[i], h.paths[j] = h.paths[j], h.paths[i] })
	p, err := Store{Home: h.t.TempDir()}.Plan(h.paths)
	must(h.t, err)
	for _, seat := range p.Seats {
		must(h.t, checkSeat(p.Layout, seat))
		now := h.certificate(p.Layout, seat)
		if first := h.first[seat.Number]; now.Node != first.Node || now.Operator != first.Operator {
			h.t.Fatalf("%s has become another member", seat.Name())
		}
		if h.lost[now.Vote] != "" {
			h.t.Fatalf("%s would vote with a lost key", seat.Name())
		}
		for _, path := range h.paths {
			if dir := filepath.Join(path, seats.Subfolder, seat.Name()); dir != p.NodeDir(seat) && votesAlike(dir, p.NodeDir(seat)) {
				h.t.Fatalf("the vote key of %s is also in %s", seat.Name(), dir)
			}
		}
	}
	for _, dir := range h.lost {
		if !exists(filepath.Join(dir, nodeconfig.VolumeName)) {
			h.t.Fatalf("%s was wiped", dir)
		}
	}
}

func TestEachVoteKeyHasOnePlaceHoweverDisksChange(t *testing.T) {
	effort.Slow(t)
	for seed := range uint64(3) {
		h := history{
			Store: Store{Home: t.TempDir()}, t: t, random: rand.New(rand.NewPCG(seed, 0)), paths: []string{t.TempDir()},
			first: map[int]ledger.NodeCertificate{}, lost: map[ident.PublicKey]string{},
		}
		p, err := h.Apply(t.Context(), h.paths)
		must(t, err)
		for _, seat := range p.Seats {
			h.first[seat.Number] = h.certificate(p.Layout, seat)
		}
		for range 10 {
			h.change()
			h.check()
		}
	}
}

func TestAnInterruptedCreationBeginsAnew(t *testing.T) {
	s, paths := Store{Home: t.TempDir()}, []string{t.TempDir(), t.TempDir()}
	p, err := s.Plan(paths)
	must(t, err)
	_, err = s.create(p.Layout) // without its commit
	must(t, err)
	if _, err := s.Layout(); !errors.Is(err, seats.ErrNone) {
		t.Fatalf("an unfinished store: %v", err)
	}
	p, err = s.Apply(t.Context(), paths)
	must(t, err)
	if len(Present(p.Layout)) != seats.Count {
		t.Errorf("present are %v", Present(p.Layout))
	}
}

func TestAMoveNeedsRoomOnTheSurvivingDisk(t *testing.T) {
	p, err := Store{Home: t.TempDir()}.Plan([]string{t.TempDir(), t.TempDir()})
	must(t, err)
	r := Replacement{Old: p.Folders[1], Path: t.TempDir()}
	must(t, CheckRoom(p.Layout, r, 1))
	if err := CheckRoom(p.Layout, r, 1<<55); err == nil || !strings.Contains(err.Error(), p.Folders[0].Path) {
		t.Errorf("got %v", err)
	}
}

func TestSeatsAreSpreadOverDisksBeforeFolders(t *testing.T) {
	l := spread(seats.Layout{Folders: []seats.Folder{{ID: "a", Disk: 1}, {ID: "b", Disk: 1}, {ID: "c", Disk: 2}}})
	if n := len(l.OnDisk(1)); n != 2 {
		t.Errorf("disk 1 has %d seats", n)
	}
}

func TestARemadeSeatGetsTheShardsThatItsOldDiskCanRead(t *testing.T) {
	s := Store{Home: t.TempDir()}
	p, err := s.Apply(t.Context(), []string{t.TempDir()})
	must(t, err)
	shardsOf := func(l seats.Layout, seat int) string {
		return filepath.Join(l.NodeDir(l.Seats[seat]), nodeconfig.VolumeName, shardsName)
	}
	must(t, os.WriteFile(filepath.Join(shardsOf(p.Layout, 0), "shard"), []byte("the last one"), 0o600))
	must(t, os.Symlink("nowhere", filepath.Join(shardsOf(p.Layout, 0), "a file that cannot be copied")))
	must(t, os.RemoveAll(shardsOf(p.Layout, 1)))

	r := Replacement{Old: p.Folders[0], Path: t.TempDir(), Lost: p.In(p.Folders[0]), Review: acceptGaps}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	if err := s.Replace(ctx, r, func(string) { interrupt() }); !errors.Is(err, context.Canceled) {
		t.Fatalf("an interrupted run ends with %v", err)
	}
	var told []string
	must(t, s.Replace(t.Context(), r, func(text string) { told = append(told, text) }))
	next, err := s.Layout()
	must(t, err)
	for _, l := range []seats.Layout{p.Layout, next} {
		if got, err := os.ReadFile(filepath.Join(shardsOf(l, 0), "shard")); string(got) != "the last one" {
			t.Errorf("the shard is %q: %v", got, err)
		}
	}
	if n := strings.Count(strings.Join(told, "\n"), "cannot be read in 2 places"); n != 1 || !exists(shardsOf(next, 1)) {
		t.Errorf("the seat without readable shards has a folder for them: %v; it was told:\n%q", exists(shardsOf(next, 1)), told)
	}
}
