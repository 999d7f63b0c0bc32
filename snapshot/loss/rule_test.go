package loss

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
)

func sixFolders(p *place) {
	n := p.between(15, 60)
	for _, folder := range []string{"accounts", "contracts", "letters", "scans", "staff", "web"} {
		p.write(folder+"/*.pdf", n, 2000)
	}
}

func merchants(p *place) {
	for i := range 1000 {
		p.put(fmt.Sprint("shops/", i, "/logo.png"), 1, 500)
	}
	p.write("shops/*/orders.csv", 1000, 3000)
	p.age(p.between(8, 400))
}

func harms() map[string]func(*place) {
	all := map[string]func(*place){
		"one of six folders": func(p *place) { sixFolders(p); p.age(p.between(1, 400)); p.harm(func() { p.wipe("scans/") }) },
		"the only database": func(p *place) {
			p.write("app/*.php", 200, 3000)
			for range p.between(1, 12) {
				p.write("data/shop.db", 1, 2<<20)
				p.pass(day)
			}
			ways := []func(){func() { p.wipe("data/") }, func() { p.put("data/shop.db", 0, 0) }, func() { p.encrypt(".locked", p.below("data/")...) }}
			p.harm(ways[p.random.IntN(3)])
		},
		"a database cut over three days": func(p *place) {
			night := func(size int64) func() { return func() { p.put("shop.db", p.random.Uint64(), size<<20) } }
			sixFolders(p)
			for range 10 {
				night(900)()
				p.pass(day)
			}
			p.harm(night(300), night(100), night(30))
		},
		"wiped when new, while work goes on": func(p *place) {
			p.write("invoice-*.pdf", p.between(20, 500), 2000)
			p.age(3)
			p.harm(func() { p.wipe(""); p.write("invoice-9999.pdf", 1, 2000) })
		},
		"most files of some new merchants": func(p *place) {
			for i := range 9 {
				p.write(fmt.Sprint(i, "/ware-*"), 5, 2000)
			}
			p.age(1)
			p.harm(func() {
				for i := range 3 {
					p.remove(p.below(fmt.Sprint(i, "/"))[1:]...)
					p.write(fmt.Sprint(i, "/ware-9*"), 2, 2000)
				}
			})
		},
		"a third of the merchants": func(p *place) { merchants(p); p.harm(func() { p.remove(p.below("")[:668]...) }) },
		"junk in the place of merchants": func(p *place) {
			merchants(p)
			p.harm(func() { p.remove(p.below("")[:668]...); p.write("shops/9000*/orders.csv", 700, 3000) })
		},
		"behind a flood": func(p *place) {
			sixFolders(p)
			p.age(30)
			p.write("junk/#", 5000, 9000)
			p.age(1)
			p.harm(func() { p.wipe("s") })
		},
		"all but the newest dump": func(p *place) { dumps(p, "dump-%s.sql", 14); p.harm(func() { p.expire("", 36*time.Hour) }) },
		"a dump that fails": func(p *place) {
			dumps(p, "dump-%s.sql", 1)
			p.harm(func() { p.wipe(""); p.put("dump-2031-01-01.sql", 1, 20) })
		},
	}
	for how, do := range map[string]func(*place, []Item){
		"wiped":              func(p *place, some []Item) { p.remove(some...) },
		"encrypted in place": func(p *place, some []Item) { p.encrypt("", some...) },
		"encrypted":          func(p *place, some []Item) { p.encrypt(".locked", some...) },
	} {
		all[how] = func(p *place) { sixFolders(p); p.age(p.between(1, 400)); p.harm(func() { do(p, p.below("")) }) }
		all[how+" when new"] = func(p *place) { sixFolders(p); p.pass(time.Minute); p.harm(func() { do(p, p.below("")) }) }
		all[how+" over three days"] = func(p *place) {
			sixFolders(p)
			p.age(p.between(1, 400))
			var days []func()
			for third := range slices.Chunk(p.below(""), len(p.items)/3) {
				days = append(days, func() { do(p, third) })
			}
			p.harm(days...)
		}
		all[how+" beside caches"] = func(p *place) {
			n := p.between(100, 2500)
			churn := func() { p.wipe("cache/"); p.write("cache/#", n, 200) }
			p.write("documents/*.docx", 60, 2000)
			for range p.between(2, 5) {
				churn()
				p.pass(day)
			}
			p.harm(func() { churn(); do(p, p.below("documents/")) })
		}
	}
	return all
}

func dumps(p *place, pattern string, keep int) {
	for range 45 {
		p.write(fmt.Sprintf(pattern, p.now.UTC().Format(time.DateOnly)), 1, 50<<20)
		p.expire("", time.Duration(keep)*day-time.Hour)
		p.pass(day)
	}
}

// litestream adds logs all day, and then drops all that a new copy of the database makes obsolete.
func litestream(copies, logs string) func(*place) {
	return func(p *place) {
		for range 10 {
			old := p.below("")
			p.write(copies, 1, 1<<20)
			if p.remove(old...); p.random.IntN(2) == 0 {
				p.pass(time.Minute)
			}
			for range 4 {
				p.write(logs, p.between(1, 20), 200<<10)
				p.pass(day / 4)
			}
		}
	}
}

func harmless() map[string]func(*place) {
	visitor := func(pattern string, n int, size int64) func(*place) {
		return func(p *place) {
			sixFolders(p)
			p.age(p.between(2, 100))
			p.write(pattern, n, size)
			p.pass(day)
			p.wipe("new/")
		}
	}
	return map[string]func(*place){
		"renames": func(p *place) {
			p.write("old/*.pdf", p.between(10, 3000), 2000)
			p.age(p.between(1, 100))
			for _, it := range p.below("") {
				p.put("new/"+it.Name, it.Content, it.Size)
			}
			if p.Live { // a client copies, and then deletes
				p.pass(time.Minute)
			}
			p.wipe("old/")
		},
		"node_modules":           visitor("new/node_modules/m*/index.js", 1500, 300),
		"a download":             visitor("new/linux.iso", 1, 5<<30),
		"a dump of one name":     func(p *place) { dumps(p, "dump.sql%.0s", 1) },
		"dated dumps":            func(p *place) { dumps(p, "dump-%s.sql", p.between(1, 40)) },
		"dumps in dated folders": func(p *place) { dumps(p, "%s/dump.sql", p.between(1, 30)) },
		"dumps of many files": func(p *place) {
			for range 25 {
				p.write(p.now.UTC().Format(time.DateOnly)+"/*.dat.gz", 20, 1<<20)
				p.expire("", 14*day)
				p.pass(day)
			}
		},
		"Litestream 0.3": litestream("generations/0a1b2c3d4e5f6071/snapshots/#.snapshot.lz4", "generations/0a1b2c3d4e5f6071/wal/#_#.wal.lz4"),
		"Litestream 0.5": litestream("0009/#-#.ltx", "0001/#-#.ltx"),
		"planned expiry": func(p *place) {
			sixFolders(p)
			p.age(90)
			for name := range p.items {
				p.tracker.Excuse(name)
			}
			p.wipe("")
		},
	}
}

// routines each do one round, in which data of the last one goes.
func routines() map[string]func(*place) {
	return map[string]func(*place){
		"a queue": func(p *place) { p.wipe("queue/"); p.pass(time.Hour); p.write("queue/#", p.between(50, 200), 2000) },
		"a site": func(p *place) {
			p.wipe("assets/")
			p.write("assets/app*.#.js", 30, 5000)
			p.write("page*.html", 150, 900)
		},
		"restic": func(p *place) {
			p.expire("data/", day)
			p.wipe("index/")
			p.writePacks(p.between(20, 60))
			p.write("index/#", 3, 90_000)
		},
		"git": func(p *place) {
			p.wipe(".git/objects/")
			p.write(".git/objects/pack/pack-#.pack", 1, 3<<20)
			p.pass(day)
			p.write(".git/objects/*/#", p.between(50, 250), 900)
		},
	}
}

// table plays each row of the rule's table in a source and in a bucket. The seed chooses sizes, ages and samples.
func table(t *testing.T, seed uint64) {
	play := func(name string, story func(*place)) {
		for _, live := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s,live=%v,seed=%d", name, live, seed), func(t *testing.T) { story(newPlace(t, live, seed)) })
		}
	}
	for name, story := range harms() {
		play(name, story)
	}
	play("one merchant", func(p *place) {
		merchants(p)
		folder := fmt.Sprintf("shops/%d/", p.random.IntN(1000))
		p.wipe(folder)
		p.put("shops/1000/logo.png", 1, 500)
		if p.age(1); p.alarms > 0 || len(p.book.News) != 1 || !slices.Equal(p.book.News[0].Folders, []string{folder}) {
			p.Errorf("%s went: %+v", folder, p.book)
		}
	})
	for name, story := range harmless() {
		play(name, func(p *place) {
			story(p)
			if p.age(1); p.alarms+len(p.book.News) > 0 {
				p.Errorf("%+v", p.book)
			}
		})
	}
	for name, round := range routines() {
		play(name, func(p *place) {
			p.write("archive/*.pdf", 100, 2000)
			p.age(40)
			p.accepts = true
			for range 6 {
				round(p)
				p.age(p.between(1, 30))
			}
			if p.alarms > 1 {
				p.Errorf("%d alarms", p.alarms)
			}
			p.harm(func() { p.wipe("archive/") })
		})
	}
}

func TestRule(t *testing.T) {
	effort.Slow(t)
	table(t, 1)
}

func TestRuleWithRandomSizesAndAges(t *testing.T) {
	effort.Slow(t)
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for range 5 {
		table(t, random.Uint64N(1e6))
	}
}

func TestWhatAnAcceptanceTeaches(t *testing.T) {
	for _, c := range []struct {
		name    string
		days    int
		answer  func(p *place, restore func())
		teaches bool
	}{
		{"young data", 10, func(p *place, _ func()) { p.accept() }, true},
		{"old data", 36, func(p *place, _ func()) { p.accept() }, false},
		{"after a restore", 10, func(p *place, restore func()) { restore(); p.accept() }, false},
		{"before a restore", 10, func(p *place, restore func()) { p.accept(); restore() }, false},
	} {
		p := newPlace(t, false, 1)
		sixFolders(p)
		p.age(c.days)
		good := p.below("")
		p.harm(func() { p.encrypt(".locked", good...) })
		p.age(9)
		c.answer(p, func() {
			p.wipe("")
			for _, it := range good {
				p.put(it.Name, it.Content, it.Size)
			}
			p.pass(day)
		})
		if p.alarms != 1 || (p.book.Lessons["here"].Longest() > 0) != c.teaches {
			t.Errorf("%s: %d alarms, and %+v", c.name, p.alarms, p.book)
		}
	}
}

func TestAnAcceptanceLeavesOtherFoldersGuarded(t *testing.T) {
	p := newPlace(t, false, 1)
	sixFolders(p)
	p.age(10)
	p.harm(func() { p.wipe("web/") })
	p.accept()
	p.harm(func() { p.wipe("staff/") })
}

func TestAWipeOverManyLooksIsOneLoss(t *testing.T) {
	for _, pause := range []time.Duration{time.Second, time.Minute} {
		p := newPlace(t, true, 1)
		p.write("shops/*/a", 300, 100)
		p.age(50)
		p.wipe("shops/7/") // an ordinary deletion does not move the state back
		p.age(1)
		p.harm(func() {
			for some := range slices.Chunk(p.below(""), 9) {
				p.remove(some...)
				p.pass(pause)
			}
		})
		if c := p.book.Losses[0].Change; p.alarms != 1 || c.Kind() != Emptied || c.Gone != 299 {
			t.Errorf("every %s: %+v", pause, p.book.Losses)
		}
	}
}

func TestAClockThatWasAheadHidesNoLoss(t *testing.T) {
	p := newPlace(t, true, 1)
	sixFolders(p)
	p.age(10)
	p.now = p.now.Add(-400 * day)
	p.age(1)
	p.harm(func() { p.wipe("") })
}

func TestAnUpgradeHidesNoWipe(t *testing.T) {
	p := newPlace(t, true, 1)
	p.tracker.States = []census{{Time: 5000, Tally: Tally{20, 90_000}}}
	if p.look(); len(p.book.Losses) != 1 || p.book.Losses[0].Since != 4999 {
		t.Errorf("%+v", p.book)
	}
}

// BenchmarkLookAtOneWrite has a place of a million items.
func BenchmarkLookAtOneWrite(b *testing.B) {
	var t Tracker
	now := time.Now()
	item := func(i int) Item {
		return Item{Name: fmt.Sprint("shops/", i/100, "/", i), Content: uint64(i), Size: 1000}
	}
	l := t.Look(now, Policy{Live: true})
	l.Whole()
	for i := range 1_000_000 {
		l.See(item(i))
	}
	l.Finish()
	for i := 1_000_000; b.Loop(); i++ {
		now = now.Add(time.Second)
		l := t.Look(now, Policy{Live: true})
		l.See(item(i))
		l.Finish()
	}
	b.ReportMetric(float64(len(t.Clone().Sample)), "bytes")
}
