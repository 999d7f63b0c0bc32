//go:build slow

package claimsearch

import (
	"cmp"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"
)

// fault is one kind of harm. If the harm is silent, strike also runs the command that looks for it: the program
// answers for what it can know.
type fault struct {
	name      string
	needsCopy bool
	strike    func(*world)
}

func faults() []fault {
	return []fault{
		{"full-disk", false, atHolder(anyHolder, func(w *world, d *disk) { d.fill(pick(w.random, []int64{0, 40 << 20, 40 << 20})) })},
		{"wiped-disk", false, atHolder(ofStore, func(_ *world, d *disk) { d.wipe() })},
		{"dead-disk", false, atHolder(ofStore, func(_ *world, d *disk) { d.discard() })},
		{"away-disk", false, atHolder(anyHolder, func(_ *world, d *disk) { d.leave() })},
		{"other-path", false, atHolder(ofStore, func(_ *world, d *disk) { d.comeUpElsewhere() })},
		{"read-only-disk", false, atHolder(ofStore, func(_ *world, d *disk) { d.setReadOnly(true) })},
		{"rotten-disk", false, thenCheck(atHolder(anyHolder, func(_ *world, d *disk) { d.rot(everyShard) }))},
		{"rotten-file", false, thenCheck(inOneFile((*disk).rot))},
		{"bad-sectors", false, thenCheck(inOneFile((*disk).zeroSector))},
		{"uncommitted-writes", false, killGatewayAfterWrite},
		{"away-copy", true, atCopy(func(c *offsite) { c.leave() })},
		{"wiped-copy", true, atCopy(func(c *offsite) { c.wipe() })},
		{"rotten-copy", true, atCopy(func(c *offsite) { c.rot(everyShard) }, "--verify")},
	}
}

func anyHolder(*disk) bool   { return true }
func ofStore(d *disk) bool   { return !d.isFriend }
func everyShard(string) bool { return true }

// atHolder harms a disk of the store or of a friend, while the nodes are off.
func atHolder(fits func(*disk) bool, harm func(*world, *disk)) func(*world) {
	return func(w *world) {
		w.switchOff()
		if some := those(w.holders, func(d *disk) bool { return d.takesWrites() && fits(d) }); len(some) > 0 {
			d := pick(w.random, some)
			w.logf("it hits %s", d)
			harm(w, d)
		}
	}
}

// atCopy harms a copy, which then has its next run.
func atCopy(harm func(*offsite), runFlags ...string) func(*world) {
	return func(w *world) {
		if some := those(w.offsite, func(c *offsite) bool { return c.whereabouts() == present }); len(some) > 0 {
			c := pick(w.random, some)
			w.logf("it hits %s", c.name())
			harm(c)
		}
		w.switchOn()
		w.run(append([]string{"offsite", "run"}, runFlags...)...)
	}
}

func thenCheck(strike func(*world)) func(*world) {
	return func(w *world) {
		strike(w)
		w.switchOn()
		w.run("check", "--read-data", "--json")
	}
}

// inOneFile spoils two, or mostly three, of the four shards that hold one of the last two items.
func inOneFile(spoil func(d *disk, hit func(name string) bool)) func(*world) {
	return func(w *world) {
		w.switchOff()
		holders := those(w.holders, (*disk).takesWrites)
		segments := newestSegments(holders)
		if len(segments) == 0 {
			return
		}
		segment, rows := pick(w.random, segments[:min(2, len(segments))]), w.random.Perm(4)[:pick(w.random, []int{2, 3, 3, 3})]
		w.logf("it hits the shards %v of %.8s", rows, segment)
		for _, d := range holders {
			spoil(d, func(name string) bool { return strings.HasPrefix(name, segment) && slices.Contains(rows, rowOf(name)) })
		}
	}
}

// newestSegments returns the segments that are large enough to hold an item, the newest first.
func newestSegments(holders []*disk) []string {
	born := map[string]time.Time{}
	for _, d := range holders {
		d.eachShard(func(_ string, info fs.FileInfo) {
			segment, _, _ := strings.Cut(info.Name(), ".")
			if first, known := born[segment]; info.Size() > itemSize/2 && (!known || info.ModTime().Before(first)) {
				born[segment] = info.ModTime()
			}
		})
	}
	return slices.SortedFunc(maps.Keys(born), func(a, b string) int { return cmp.Or(born[b].Compare(born[a]), cmp.Compare(a, b)) })
}
