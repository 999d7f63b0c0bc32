package logship

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
	"holdfast/snapshot/dblog"
)

// search plays accidents and a rogue against the real service and the real reader.
type search struct {
	*world
	random *rand.Rand
	jobs   sync.WaitGroup

	disk  state  // a snapshot of the server's disk
	place []byte // one of the service's
}

// TestSearch checks that a second's first mark decides it for good, and that each restore joins one unbroken log to its
// own base. -rapid.seed chooses other accidents.
func TestSearch(t *testing.T) {
	first := seeded.Seed(t)
	for i := range effort.Pick(2, 8) {
		product := []dblog.Product{dblog.PostgreSQL, dblog.MySQL}[i%2]
		t.Run(fmt.Sprint(product, i), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				seed := first + uint64(i)
				s := &search{world: newWorld(t, product, seed), random: rand.New(rand.NewPCG(seed, 1))}
				s.play()
			})
		})
	}
}

func (s *search) play() {
	s.start()
	s.work(time.Minute)
	s.snapshot()
	accidents := s.accidents()
	for range 120 {
		name := slices.Sorted(maps.Keys(accidents))[s.random.IntN(len(accidents))]
		s.t.Logf("%s: %s", time.Now().Format(time.TimeOnly), name)
		accidents[name]()
		s.work(s.upTo(30 * time.Second))
		if s.random.IntN(4) == 0 {
			s.jobs.Go(func() { _ = s.makeBase(s.t.Context()) }) // accidents may end it
		}
	}
	s.jobs.Wait()
	s.checkHealed()
	s.stop()
	s.checkAllSeconds()
}

func (s *search) upTo(d time.Duration) time.Duration { return time.Duration(s.random.Int64N(int64(d))) }

// work commits now and then, and seldom more than a record holds.
func (s *search) work(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); pause(s.t.Context(), s.upTo(3*time.Second)) {
		size := s.random.IntN(6000)
		if s.random.IntN(1500) == 0 {
			size = dblog.MaxData + testSegment
		}
		s.server.do(func() { s.server.write(size) })
	}
}

func (s *search) snapshot() {
	s.server.do(func() { s.disk = s.server.clone() })
	s.place = s.readPlace()
}

// setBack lets the server get beyond its former position before the service can look.
func (s *search) setBack() {
	s.server.do(func() {
		s.server.setBack(s.disk)
		s.server.write(s.random.IntN(100_000))
	})
}

func (s *search) withoutService(during func()) {
	s.kill()
	during()
	s.start()
}

func (s *search) withoutGateway(during func()) {
	s.isAway.Store(true)
	s.work(s.upTo(2 * time.Minute))
	during()
	s.work(s.upTo(10 * time.Second))
	s.isAway.Store(false)
}

func (s *search) accidents() map[string]func() {
	on := func(change func()) func() { return func() { s.server.do(change) } }
	rotate := func() {
		for range 3 {
			s.server.write(100)
			s.server.switchFile()
		}
	}
	return map[string]func(){
		"a quiet time":       func() { pause(s.t.Context(), s.upTo(3*time.Minute)) },
		"a switch":           on(s.server.switchFile),
		"a restart":          on(s.server.restart),
		"a crash":            on(s.server.crash),
		"a promotion":        on(s.server.promote),
		"a purge":            on(s.server.purge),
		"a snapshot":         s.snapshot,
		"a server set back":  s.setBack,
		"a lost reply":       func() { s.losesReply.Store(true) },
		"a killed service":   func() { s.withoutService(func() { s.work(s.upTo(time.Minute)) }) },
		"an unseen crash":    func() { s.withoutService(on(s.server.crash)) },
		"an old place":       func() { s.withoutService(func() { s.writePlace(s.place) }) },
		"a damaged place":    func() { s.withoutService(s.damagePlace) },
		"a machine set back": func() { s.withoutService(func() { s.setBack(); s.writePlace(s.place) }) },
		"a base of a history that is undone": func() {
			s.withoutService(func() {
				s.snapshot()
				s.work(3 * time.Second)
				_ = s.makeBase(s.t.Context()) // another may be running
				s.setBack()
				s.server.do(rotate)
			})
		},
		"a short set-back": func() {
			s.snapshot()
			s.work(2 * testEvery)
			s.withoutService(s.setBack)
		},
		"an outage":                 func() { s.withoutGateway(func() {}) },
		"an outage with a purge":    func() { s.withoutGateway(on(func() { rotate(); s.server.purge() })) },
		"a set-back in an outage":   func() { s.withoutGateway(func() { s.snapshot(); s.work(5 * time.Second); s.setBack() }) },
		"a slow server":             func() { s.lasting(s.answerTime.Store, s.upTo(3*time.Second)) },
		"a clock that is a bit off": func() { s.lasting(s.clockError.Store, s.upTo(16*time.Second)-8*time.Second) },
		"a clock that is far off":   func() { s.lasting(s.clockError.Store, s.upTo(20*time.Minute)-10*time.Minute) },
		"a forged past":             func() { s.forge(testHost, -s.upTo(10*time.Minute)) },
		"marks of the future":       func() { s.forge(testHost, s.upTo(2*time.Hour)) },
		"marks of the next seconds": func() { s.forge(testHost, s.upTo(8*time.Second)) },
		"another host":              func() { s.forge("db2", -s.upTo(time.Minute)) },
		"junk in place of a record": s.overwrite,
	}
}

func (s *search) lasting(set func(int64), value time.Duration) {
	set(int64(value))
	s.work(s.upTo(time.Minute))
	set(0)
}

func (s *search) damagePlace() {
	if place := s.readPlace(); len(place) > 0 {
		place[s.random.IntN(len(place))] ^= 1 << s.random.IntN(8)
		s.writePlace(place)
	}
}

// forge sends a valid record that continues an honest one, in a backdated transaction.
func (s *search) forge(host string, shift time.Duration) {
	all := s.archive.All()
	victim := all[s.random.IntN(len(all))]
	body, _ := victim.Read(s.t.Context()) // from memory
	r, err := dblog.Decode(victim.Key, body)
	if err != nil || len(r.Marks) == 0 {
		return
	}
	r.Host = host
	r.First = time.Now().Add(shift).Unix()
	r.Since = r.First
	r.Data = make([]byte, len(r.Data))
	o, err := dblog.Encode(r)
	s.server.must(err)
	s.store(o.Key, o.Body, time.Now().Add(-s.upTo(time.Hour)*time.Duration(s.random.IntN(2))), false)
}

// overwrite puts another version under a record's key.
func (s *search) overwrite() {
	all := s.archive.All()
	victim := all[len(all)-1-s.random.IntN(min(5, len(all)))]
	body, _ := victim.Read(s.t.Context()) // from memory
	body = slices.Clone(body)
	body[len(body)-1]++
	s.store(victim.Key, body, time.Now().Add(-s.upTo(time.Minute)), false)
}

// checkHealed wants the service to work again once the accidents have ended and the job has run.
func (s *search) checkHealed() {
	s.work(baseTime + time.Minute)
	s.server.must(s.makeBase(s.t.Context()))
	s.work(testEvery)
	var committed dblog.Position
	s.server.do(func() { committed = s.server.at })
	pause(s.t.Context(), testEvery+2*time.Second)
	p, err := dblog.Find(s.t.Context(), &s.archive, dblog.Query{Host: testHost})
	if err != nil || p.End != committed {
		s.t.Fatalf("invariant 1: the vault has %v (%v), and the server %v", p.End, err, committed)
	}
	s.checkRestore(p)
	if status := s.reported(); status.Error != "" || status.Since.IsZero() {
		s.t.Errorf("the healed service reports %+v", status)
	}
}

func (s *search) checkAllSeconds() {
	seconds := slices.Sorted(maps.Keys(s.decided))
	var previous decision
	restored := 0
	for second := seconds[0]; second <= seconds[len(seconds)-1]; second++ {
		want, isDecided := s.decided[second]
		if !isDecided && s.random.IntN(20) > 0 {
			continue
		}
		p, err := s.find(second)
		if !isDecided {
			isEarlier := err == nil && !p.Exact && p.Second.Unix() < second
			if !isEarlier && !errors.Is(err, dblog.ErrNoMark) {
				s.t.Fatalf("the second %d has no mark, and gives %v, %v", second, p.Second, err)
			}
			continue
		}
		if got := (decision{p.End, p.Base, want.isHonest}); err != nil || !p.Exact || got != want {
			s.t.Fatalf("invariant 2: the second %d was %v, and is now %v (%v)", second, want, got, err)
		}
		// Mistakes are likeliest where the base or the file changes, and behind a gap.
		_, hasPrevious := s.decided[second-1]
		isEdge := !hasPrevious || want.base != previous.base || want.end.File != previous.end.File
		isChosen := isEdge || s.random.IntN(50) == 0
		if isChosen && want.isHonest {
			s.checkRestore(p)
			restored++
		}
		previous = want
	}
	if restored < 20 {
		s.t.Errorf("only %d seconds were restored", restored)
	}
}
