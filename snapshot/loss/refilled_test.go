package loss

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"holdfast/internal/dev/seeded"
)

func TestWhichNamesAreRefilled(t *testing.T) {
	for want, names := range map[bool][]string{
		true: {".cache/a", "src/app/node_modules/x/index.js", ".local/share/Trash/files/a.pdf", ".Trash-1000/files/a", "c/main.o", "c/main.d", "c/build/app", "web/dist/a.js"},
		false: {
			".cache", "my.cache/a", "cache/a", "node_modules.txt", "Trash/a", ".Trash-can/a", "house/build/plan.pdf", "build/release.sh", "web/a.js",
			"/home/anna/.cache/named-alone",
		},
	} {
		for _, name := range names {
			if IsRefilled(name) != want {
				t.Errorf("%s is refilled: %v", name, !want)
			}
		}
	}
}

// The invariant: each night, a place with refilled files has the alarms and news of one without them, whatever happens
// to those. There, files that are moved into a refilled folder are simply deleted, and no folder has a marker file.
func TestRefilledFilesChangeNoVerdict(t *testing.T) {
	seeds, alarms := rand.New(rand.NewPCG(seeded.Seed(t), 0)), 0
	for range 25 {
		seed := seeds.Uint64()
		plain, home := newPlace(t, false, seed), newPlace(t, false, seed)
		random := rand.New(rand.NewPCG(seed, 1))
		sixFolders(plain)
		sixFolders(home)
		for night := range 8 {
			folder := refilledFolders[random.IntN(len(refilledFolders))][1:]
			home.wipe(folder)
			for i := range random.IntN(1500) {
				home.put(fmt.Sprint(folder, i%7, "/", random.Uint32()), random.Uint64(), random.Int64N(1<<20))
			}
			own := slices.DeleteFunc(plain.below(""), func(it Item) bool { return night < 2 || it.Content == 7 })
			hit := own[:random.IntN(len(own)+1)*random.IntN(2)*9/10]
			harm := random.IntN(3)
			plain.remove(hit...)
			home.remove(hit...)
			for _, it := range hit {
				if harm == 0 {
					home.put(folder+it.Name, it.Content, it.Size)
					continue
				}
				name, junk := it.Name+[]string{"", ".locked"}[harm-1], random.Uint64()
				plain.put(name, junk, it.Size)
				home.put(name, junk, it.Size)
			}
			for _, dir := range []string{"accounts/", "scans/"} { // the same file, but under a name that means nothing
				home.put(dir+"CACHEDIR.TAG", 7, 43)
				plain.put(dir+"README.TXT", 7, 43)
			}
			plain.pass(day)
			home.pass(day)
			if home.alarms != plain.alarms || len(home.book.News) != len(plain.book.News) {
				t.Fatalf("seed %d, night %d: %+v, want %+v", seed, night, home.book, plain.book)
			}
		}
		alarms += plain.alarms
	}
	if alarms == 0 {
		t.Error("no attack has raised the alarm")
	}
}

func TestACacheInAnEarlierSampleIsNoLoss(t *testing.T) {
	p := newPlace(t, false, 1)
	sixFolders(p)
	p.write("xcache/#", 3000, 2000)
	p.age(10)
	p.tracker.unpack()
	for _, m := range p.tracker.members {
		if m.path[0] == 'x' {
			m.path = "." + m.path[1:]
		}
	}
	p.tracker.Folders[len(p.tracker.Folders)-1].Path = []byte("z/.cache/")
	if !p.tracker.IsCrowded() {
		t.Error("the sample is not drawn again")
	}
	p.wipe("xcache/")
	if p.age(1); p.alarms+len(p.book.News) > 0 {
		t.Errorf("%+v", p.book)
	}
}

func TestGitMayPackItsObjects(t *testing.T) {
	const repo = "app/.git/"
	pack := func(p *place, size int64) {
		p.write(fmt.Sprintf("%sobjects/pack/pack-##%08x.pack", repo, p.random.Uint32()), 1, size)
	}
	for name, c := range map[string]struct {
		change       func(p *place)
		alarms, news int
	}{
		"packed":             {func(p *place) { p.wipe(repo + "objects/"); p.wipe(repo + "refs/"); pack(p, 9<<20) }, 0, 0},
		"no new pack":        {func(p *place) { p.wipe(repo + "objects/1") }, 1, 0},
		"a token of a pack":  {func(p *place) { p.wipe(repo + "objects/"); pack(p, 100) }, 1, 0},
		"packed and wiped":   {func(p *place) { p.wipe("app/src/"); pack(p, 9<<20) }, 1, 0},
		"another branch":     {func(p *place) { p.wipe("app/feature/"); p.write(repo+"HEAD", 1, 20) }, 0, 0},
		"the same branch":    {func(p *place) { p.wipe("app/feature/") }, 0, 1},
		"switched and wiped": {func(p *place) { p.wipe("app/src/"); p.write(repo+"HEAD", 1, 20) }, 1, 0},
	} {
		p := newPlace(t, false, 1)
		p.write("app/src/*.c", 100, 2000)
		p.write("app/feature/*.c", 3, 2000)
		p.write(repo+"HEAD", 1, 20)
		p.write(repo+"refs/tags/v*", 50, 41)
		for i := range 10 {
			p.write(fmt.Sprint(repo, "objects/1", i, "/##abcdef"), 20, 900)
		}
		pack(p, 4<<20)
		pack(p, 4<<20)
		p.age(40)
		c.change(p)
		if p.age(1); p.alarms != c.alarms || len(p.book.News) != c.news {
			t.Errorf("%s: %+v", name, p.book)
		}
	}
}

func TestOnlyFurtherCopiesBringAFileBack(t *testing.T) {
	before := contents{"a": 1, "b": 2, "copy-of-a": 1}
	after := contents{"copy-of-a": 1, ".cache/b": 2}
	m, err := FindMissing(Change{Before: Tally{Items: 3}, Gone: 2}, Policy{}, before.list, after.list)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		state contents
		back  bool
	}{
		{contents{"copy-of-a": 1, "new/a": 1, "new/b": 2}, true},
		{contents{"copy-of-a": 1, "new/b": 2}, false},
		{contents{"copy-of-a": 1, "a": 1, ".cache/b": 2}, false},
	} {
		if c.state.has(m) != c.back {
			t.Errorf("%v has the files back: %v", c.state, !c.back)
		}
	}
}
