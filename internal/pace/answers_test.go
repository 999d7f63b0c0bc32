package pace

import (
	"testing"
	"testing/synctest"
	"time"
)

func download(t *testing.T, size int64) *Meter {
	_, m := StartDownload(t.Context(), size)
	return m
}

func TestPaceGrowsWithLength(t *testing.T) {
	p := NewReads(func() int64 { return 0 }).Answers(50 * time.Millisecond)
	if got := p.limit(1<<20, false); got != time.Second {
		t.Errorf("nothing known: %v", got)
	}
	p.Took(1<<20, Finish{Took: 100 * time.Millisecond})
	for n, want := range map[int64]time.Duration{
		1 << 20: 300 * time.Millisecond, 4 << 20: 1200 * time.Millisecond, 100: 300 * time.Millisecond,
	} {
		if got := p.limit(n, false); got != want {
			t.Errorf("%d bytes: %v, want %v", n, got, want)
		}
	}
	for range 100 {
		p.Took(100, Finish{Took: time.Millisecond})
	}
	if got := p.limit(100, false); got != p.least {
		t.Errorf("short answers: %v", got)
	}
	if got := p.limit(1<<20, false); got != 300*time.Millisecond {
		t.Errorf("long ones are judged by short ones: %v", got)
	}
}

func TestAllowance(t *testing.T) {
	a := newAllowance()
	spent := 0
	for a.spend(1) {
		spent++
	}
	if spent != allowanceMost {
		t.Errorf("%d in hand", spent)
	}
	for range 1000 {
		a.earn()
		if a.spend(1) {
			spent++
		}
	}
	if spent != allowanceMost+100 {
		t.Errorf("%d more requests for 1000", spent-allowanceMost)
	}
}

// A watched request is late by what others take while it is under way, and not before
// there is an allowance for another, or a second has passed.
func TestWatch(t *testing.T) {
	lateAfter := func(p *Answers, others time.Duration) time.Duration {
		begun, late := time.Now(), make(chan time.Duration, 1)
		stop := p.Watch(download(t, 1<<20), Late{Cost: 1, Replace: func() { late <- time.Since(begun) }})
		defer stop()
		if others > 0 {
			time.Sleep(others)
			p.Took(1<<20, Finish{Took: others})
		}
		return <-late
	}
	synctest.Test(t, func(t *testing.T) {
		p := NewReads(func() int64 { return 0 }).Answers(50 * time.Millisecond)
		if got := lateAfter(p, 0); got != time.Second {
			t.Errorf("nothing known: %v", got)
		}
		if got := lateAfter(p, 5*time.Millisecond); got != 50*time.Millisecond {
			t.Errorf("others took 5 ms: %v", got)
		}
		for p.extra.spend(1) {
		}
		if got := lateAfter(p, 0); got < time.Second || got > time.Second+p.least {
			t.Errorf("nothing to spend: %v", got)
		}
		stop := p.Watch(download(t, 1<<20), Late{Cost: 1, Replace: func() { t.Error("late although it was stopped") }})
		stop()
		time.Sleep(time.Minute)
	})
}

func TestNearAnswersSetNoPaceForFarOnes(t *testing.T) {
	p := NewReads(func() int64 { return 0 }).Answers(50 * time.Millisecond)
	p.Took(1<<20, Finish{Took: time.Millisecond})
	if near, far := p.limit(1<<20, false), p.limit(1<<20, true); near != p.least || far != FirstLimit {
		t.Errorf("after a near answer: %v for near ones, %v for far ones", near, far)
	}
	p.Took(1<<20, Finish{Took: 4 * time.Second, Far: true})
	if far := p.limit(1<<20, true); far != 12*time.Second {
		t.Errorf("after a far answer: %v", far)
	}
}
