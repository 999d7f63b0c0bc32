package loss

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
)

// Whatever merchants are called, whether one or two fifths of them leave, and whatever the others delete meanwhile: the answer guards each other
// merchant as before, also his later data, and also one who joins later.
func TestAnAnswerAboutSomeMerchantsSaysNothingAboutOthers(t *testing.T) {
	effort.Slow(t)
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	for _, pattern := range []string{
		"%d/", "shop-%d/", "shops/%d/", "eu/shops/1000000%d/", "%08x-51f3-4c1e-9d0a-7be4c2a90f11/", "2030-03-17/%d/", "srv/www/app/shops/%d/",
	} {
		for round := range 4 {
			p := newPlace(t, round%2 == 0, random.Uint64())
			count, inside := p.between(4, 40), []string{"*.pdf", "orders/*/a.pdf"}[p.random.IntN(2)]
			leaving, of := p.between(count/8+1, count*2/5), func(i int) string { return fmt.Sprintf(pattern, 10+i) }
			for i := range count {
				p.write(of(i)+inside, 20, 2000)
			}
			p.age(p.between(2, 10))
			p.harm(func() {
				for i := range leaving {
					p.wipe(of(i))
				}
				for i := leaving; i < count; i++ {
					p.remove(p.below(of(i))[:p.random.IntN(2)]...)
				}
			})
			p.accept()
			for i := leaving; i < 2*count; i++ {
				p.write(of(i)+"later-"+inside, 10, 2000)
			}
			p.age(8)
			first := []int{leaving, count}[p.random.IntN(2)]
			t.Logf("%s%s: %d of %d have left, and the harm begins at %d", pattern, inside, leaving, count, first)
			p.harm(func() {
				for i := first; i < first+count; i++ {
					p.wipe(of(i) + "later-")
				}
			})
		}
	}
}

func TestDataThatIsMovedToARoutineFolderStaysGuarded(t *testing.T) {
	p := newPlace(t, true, 1)
	p.write("queue/#", 30, 2000)
	p.age(10)
	p.harm(func() { p.wipe("queue/") })
	p.accept()
	p.write("invoices/*.pdf", 30, 2000)
	p.write("logo.png", 1, 2000)
	p.age(10)
	for _, it := range p.below("invoices/") {
		p.remove(it)
		p.put("queue/"+it.Name[len("invoices/"):], it.Content, it.Size)
	}
	p.age(1)
	p.harm(func() { p.wipe("queue/") })
}

func TestOneAnswerIsEnoughForFoldersThatChange(t *testing.T) {
	for name, round := range map[string]func(*place){
		"a pruned repository": func(p *place) {
			p.remove(p.below("data/")[:len(p.below("data/"))/4]...)
			p.writePacks(200 - len(p.below("data/")))
		},
		"dated exports": func(p *place) {
			p.wipe("export-")
			p.pass(day)
			p.write("export-"+p.now.UTC().Format("2006-01-02T1504")+"/*.csv", 30, 2000)
		},
		"every merchant's temporary files": func(p *place) {
			for i := range 40 {
				p.wipe(fmt.Sprintf("shops/%d/", i))
			}
			p.pass(day)
			p.write("shops/*/tmp/#", 40, 2000)
		},
	} {
		p := newPlace(t, true, 1)
		p.write("README", 1, 100)
		p.accepts = true
		for range 4 {
			round(p)
			p.age(6)
		}
		if p.alarms != 1 {
			t.Errorf("%s: %d alarms", name, p.alarms)
		}
	}
}

// An expiry is excused only if it would also have come without a change of the last 35 days.
func TestAChangeMakesNoExpiryPlanned(t *testing.T) {
	dueAt := func(p *place, at time.Time, some ...Item) {
		for _, it := range some {
			it.Due = func() (time.Time, bool) { return at, true }
			p.items[it.Name] = it
			p.changed = append(p.changed, it.Name)
		}
	}
	for _, c := range []struct {
		name    string
		dueDays int // since the upload; 0 is never
		change  func(p *place)
		wait    int // days
		planned bool
	}{
		{"no change", 10, func(*place) {}, 0, true},
		{"a tag that changes nothing", 10, func(p *place) { p.changed = append(p.changed, "7.pdf") }, 0, true},
		{"a tag", 0, func(p *place) { dueAt(p, p.now, p.below("")...) }, 0, false},
		{"a tag for a shorter rule", 400, func(p *place) { dueAt(p, p.now, p.below("")...) }, 0, false},
		{"a tag a month ago", 0, func(p *place) { dueAt(p, p.now.Add(30*day), p.below("")...) }, 30, false},
		{"a tag long ago", 0, func(p *place) { dueAt(p, p.now.Add(40*day), p.below("")...) }, 40, true},
		{"a rename", 0, func(p *place) {
			for _, it := range p.below("") {
				p.remove(it)
				p.put("tmp/"+it.Name, it.Content, it.Size)
			}
			dueAt(p, p.now.Add(day), p.below("")...)
		}, 1, false},
	} {
		p := newPlace(t, true, 1)
		if p.write("*.pdf", 20, 2000); c.dueDays > 0 {
			dueAt(p, p.now.Add(time.Duration(c.dueDays)*day), p.below("")...)
		}
		p.age(10)
		c.change(p)
		p.age(c.wait)
		p.tracker = *p.tracker.Clone() // as after a restart
		for name := range p.items {
			p.tracker.Expire(name, p.now)
		}
		p.wipe("")
		if p.age(1); (p.alarms == 0) != c.planned {
			t.Errorf("%s: %d alarms", c.name, p.alarms)
		}
	}
}

func TestASampleOfAnEarlierReleaseGoesOn(t *testing.T) {
	p := newPlace(t, false, 1)
	sixFolders(p)
	p.age(10)
	if len(p.tracker.Sample) != 78*len(p.items) {
		t.Errorf("%d members take %d bytes", len(p.items), len(p.tracker.Sample))
	}
	p.tracker.Plans, p.tracker.Names = nil, nil
	p.harm(func() { p.wipe("scans/") })
}

func TestSettlingAFirstLookMakesNothingOld(t *testing.T) {
	p := newPlace(t, false, 1)
	sixFolders(p)
	l := p.tracker.Look(p.now, p.Policy)
	l.Whole()
	for _, it := range p.below("") {
		l.See(it)
	}
	l.Finish()
	l.Settle()
	p.now = p.now.Add(day)
	p.harm(func() { p.wipe("scans/") })
	if p.book.Losses[0].Change.Routine() == 0 {
		t.Error("data of one day counts as old")
	}
}
