package loss

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/wire"
)

// place is a source, which is stored and seen whole at each look, or a bucket, of which a look sees the changes.
type place struct {
	*testing.T
	Policy
	random  *rand.Rand
	now     time.Time
	items   map[string]Item
	changed []string
	tracker Tracker
	book    Book
	alarms  int
	accepts bool // each alarm, at once
}

func newPlace(t *testing.T, live bool, seed uint64) *place {
	return &place{
		T: t, Policy: Policy{Live: live}, random: rand.New(rand.NewPCG(seed, 0)), now: time.Unix(1_900_000_000, 0),
		items: map[string]Item{}, tracker: Tracker{Salt: fmt.Append(nil, seed)},
	}
}

func (p *place) between(least, most int) int { return least + p.random.IntN(most-least+1) }

func (p *place) put(name string, content uint64, size int64) {
	p.items[name] = Item{Name: name, Content: content, Size: size, Modified: p.now.Add(time.Millisecond)}
	p.changed = append(p.changed, name)
}

// write gives n names new content. A * in the pattern stands for their number, and a # for a hash.
func (p *place) write(pattern string, n int, size int64) {
	for i := range n {
		name := strings.ReplaceAll(pattern, "*", fmt.Sprint(i))
		p.put(strings.ReplaceAll(name, "#", fmt.Sprintf("%016x", p.random.Uint64())), p.random.Uint64(), size+p.random.Int64N(size/4+1))
	}
}

// writePacks names its files as restic does.
func (p *place) writePacks(n int) {
	for range n {
		id := fmt.Sprintf("%016x%016x", p.random.Uint64(), p.random.Uint64())
		p.put("data/"+id[:2]+"/"+id, p.random.Uint64(), 16<<20+p.random.Int64N(4<<20))
	}
}

func (p *place) below(prefix string) []Item {
	all := slices.DeleteFunc(slices.Collect(maps.Values(p.items)), func(it Item) bool { return !strings.HasPrefix(it.Name, prefix) })
	slices.SortFunc(all, func(a, b Item) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func (p *place) remove(some ...Item) {
	for _, it := range some {
		delete(p.items, it.Name)
		p.changed = append(p.changed, it.Name)
	}
}

func (p *place) wipe(prefix string) { p.remove(p.below(prefix)...) }

func (p *place) expire(prefix string, age time.Duration) {
	p.remove(slices.DeleteFunc(p.below(prefix), func(it Item) bool { return p.now.Sub(it.Modified) < age })...)
}

func (p *place) encrypt(ending string, some ...Item) {
	p.remove(some...)
	for _, it := range some {
		p.put(it.Name+ending, p.random.Uint64(), it.Size+16)
	}
}

// pass looks a second after the changes, and lets some time go by. A gateway goes on looking meanwhile.
func (p *place) pass(d time.Duration) {
	end := p.now.Add(d)
	for _, p.now = range slices.Compact([]time.Time{p.now.Add(time.Second), end}) {
		if len(p.changed) > 0 || !p.Live || !p.tracker.Unchanged(p.now) {
			p.look()
		}
		if !p.Live {
			break
		}
	}
	p.now = end
}

// age lets days go by, with a look at each end.
func (p *place) age(days int) {
	p.pass(time.Duration(days) * day)
	p.pass(day)
}

func (p *place) look() {
	p.Lessons = p.book.Lessons["here"]
	l := p.tracker.Look(p.now, p.Policy)
	if p.Live {
		for _, name := range p.changed {
			if it, ok := p.items[name]; ok {
				l.See(it)
			} else {
				l.Miss(name)
			}
		}
		_ = l.CheckFolders(func(path string) (bool, error) { return len(p.below(path)) == 0, nil })
	}
	if p.changed = nil; !p.Live || l.WantsWhole() {
		l.Whole()
		for _, it := range p.below("") {
			l.See(it)
		}
	}
	open := len(p.book.Losses)
	p.book.Enter("here", l.Finish())
	if p.alarms += len(p.book.Losses) - open; p.accepts {
		p.accept()
	}
	if !p.Live {
		stored := wire.MustEncode(p.tracker.Clone())
		if p.tracker = (Tracker{}); wire.Decode(stored, &p.tracker) != nil {
			p.Fatal("the tracker cannot be read again")
		}
	}
}

func (p *place) accept() { p.book.Accept(func(InBucket) bool { return true }) }

// harm checks that what follows, and nothing before, raises an alarm that names the last state before it.
func (p *place) harm(steps ...func()) {
	p.Helper()
	if len(p.book.Losses) > 0 {
		p.Fatalf("a false alarm: %+v", p.book.Losses)
	}
	p.accepts = false
	good := SecondBefore(p.tracker.Time)
	for _, step := range steps {
		step()
		p.pass(day)
	}
	if len(p.book.Losses) == 0 || p.book.Losses[0].Since != good || !p.book.Losses[0].Kept {
		p.Fatalf("the losses are %+v, want one since %d", p.book.Losses, good)
	}
}
