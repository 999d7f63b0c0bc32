package progress

import (
	"fmt"
	"math/bits"
	"strings"
	"time"
	"unicode/utf8"

	"holdfast/internal/prose"
)

const (
	barWidth    = 24
	narrowest   = 20               // columns that a line fits into at least
	silentAfter = 10 * time.Second // without a byte to or from a node, progress says so
	rateOver    = 2 * time.Minute  // what the rate and the time left go by
)

// line tells of one stage in at most width columns. What matters least is left out first:
// the bar, then the rate, the sizes, and the time left.
func line(name string, f figures, width int) string {
	label := fmt.Sprintf("%-7s ", name)
	if f.total <= 0 {
		return longest(width, label+f.text(), name+" "+f.amounts())
	}
	percent, sizes, rate, left := f.percent(), "  "+f.amounts(), "  "+f.speed(), f.left()
	fill := f.part(barWidth)
	bar := "[" + strings.Repeat("#", fill) + strings.Repeat("-", barWidth-fill) + "] "
	return longest(width,
		label+bar+percent+sizes+rate+left,
		label+percent+sizes+rate+left,
		label+percent+sizes+left,
		label+percent+left,
		name+percent)
}

// longest returns the first text that fits, or the last one.
func longest(width int, texts ...string) string {
	for _, t := range texts {
		if utf8.RuneCountInString(t) <= width {
			return t
		}
	}
	return texts[len(texts)-1]
}

// figures are those of one stage at one time.
type figures struct {
	done, total int64         // total is 0 if it is not known
	rate        int64         // bytes or units a second
	still       time.Duration // since done has grown
	unit        string        // see Stage.Unit
}

// amounts says how much is done, and of how much if that is known.
func (f figures) amounts() string {
	switch {
	case f.unit == "" && f.total <= 0:
		return prose.FormatSize(f.done)
	case f.unit == "":
		return prose.FormatSize(f.done) + " / " + prose.FormatSize(f.total)
	case f.total <= 0:
		return prose.Plural(int(f.done), f.unit)
	}
	return fmt.Sprintf("%d / %s", f.done, prose.Plural(int(f.total), f.unit))
}

func (f figures) speed() string {
	if f.unit == "" {
		return prose.FormatSize(f.rate) + "/s"
	}
	return fmt.Sprintf("%d/s", f.rate)
}

func (f figures) percent() string { return fmt.Sprintf("%3d%%", f.part(100)) }

// part is how much of a whole is done. Sizes are what a snapshot's writer says, so products may overflow.
func (f figures) part(whole uint64) int {
	high, low := bits.Mul64(uint64(min(max(f.done, 0), f.total)), whole)
	part, _ := bits.Div64(high, low, uint64(f.total))
	return int(part)
}

func (f figures) left() string {
	if f.rate <= 0 || f.done >= f.total {
		return ""
	}
	return "  " + prose.FormatSpan(time.Duration(float64(f.total-f.done)/float64(f.rate)*float64(time.Second))) + " left"
}

// text is the whole of it, for a line in a pipe.
func (f figures) text() string {
	if f.total <= 0 {
		return f.amounts() + "  " + f.speed()
	}
	return f.percent() + "  " + f.amounts() + "  " + f.speed() + f.left()
}

// meter knows how fast a stage has been lately.
type meter struct {
	marks []reading
	moved time.Time // when done was last seen to grow
}

type reading struct {
	at   time.Time
	done int64
}

// read takes a new reading.
func (m *meter) read(now time.Time, done, total int64) figures {
	if len(m.marks) == 0 || done != m.marks[len(m.marks)-1].done {
		m.moved = now
	}
	for len(m.marks) > 1 && now.Sub(m.marks[1].at) >= rateOver {
		m.marks = m.marks[1:]
	}
	f := figures{done: done, total: total, still: now.Sub(m.moved)}
	if len(m.marks) > 0 {
		first := m.marks[0]
		f.rate = int64(float64(done-first.done) / max(now.Sub(first.at).Seconds(), 0.001))
	}
	if len(m.marks) < 2 || now.Sub(m.marks[len(m.marks)-2].at) >= time.Second {
		m.marks = append(m.marks, reading{now, done})
	} else {
		m.marks[len(m.marks)-1] = reading{now, done}
	}
	return f
}
