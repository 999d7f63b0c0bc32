package loss

import (
	"fmt"
	"testing"
)

func TestRewriteOfALogIsNoLoss(t *testing.T) {
	const log = 60 << 20
	begin := func(p *place, number int, logged int64) {
		p.wipe("redis/")
		p.write(fmt.Sprintf("redis/appendonly.aof.%d.base.rdb", number), 1, 40<<10)
		p.write(fmt.Sprintf("redis/appendonly.aof.%d.incr.aof", number), 1, logged)
	}
	for name, c := range map[string]struct {
		change func(*place)
		alarms int
	}{
		"it is rewritten":     {func(p *place) { begin(p, 4, 0) }, 0},
		"it is deleted":       {func(p *place) { p.wipe("redis/appendonly.aof.1.incr") }, 1},
		"it is cut":           {func(p *place) { p.write("redis/appendonly.aof.1.incr.aof", 1, 0) }, 1},
		"it is encrypted":     {func(p *place) { p.encrypt(".locked", p.below("redis/")...) }, 1},
		"another one follows": {func(p *place) { p.wipe("redis/"); p.write("other/appendonly.aof.2.incr.aof", 1, 0) }, 1},
	} {
		for _, others := range []int{50, 5 * SampleSize} {
			p := newPlace(t, false, 1)
			p.write("letters/*", others, 1000)
			begin(p, 1, log)
			p.age(40)
			c.change(p)
			p.pass(day)
			if p.alarms != c.alarms {
				t.Errorf("%s beside %d files: %d alarms", name, others, p.alarms)
			}
		}
	}
}

func TestLogInOneFileShrinksUnlessToNothing(t *testing.T) {
	for left, alarms := range map[int64]int{40 << 10: 0, 90: 1} {
		p := newPlace(t, false, 1)
		p.write("letters/*", 50, 1000)
		for night := range int64(12) {
			p.write("redis/appendonly.aof", 1, (night+1)<<22)
			p.pass(day)
		}
		p.write("redis/appendonly.aof", 1, left)
		p.pass(day)
		if p.alarms != alarms {
			t.Errorf("%d bytes are left: %d alarms", left, p.alarms)
		}
	}
}
