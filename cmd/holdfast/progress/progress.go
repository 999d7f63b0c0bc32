package progress

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/visible"
)

// Stage is one bar: how far one part of the work is.
type Stage struct {
	Name  string // read, place, fetch, verify
	Done  func() int64
	Total func() int64 // 0: not known

	Unit   string // what is counted, in the singular; empty for bytes
	OfCopy bool   // it waits for an off-site copy, and not for nodes
}

// Bar redraws bars on a terminal, and writes JSON lines where those are wanted. Into a pipe, and on a terminal that it
// shares with another program, it writes a line now and then.
type Bar struct {
	App    *cli.App
	stages []Stage
	extend func(messages.Status) cli.Message // adds a command's own fields; may be nil

	start   time.Time
	mu      sync.Mutex // one writes at a time; also for what follows
	meters  []meter    // of the stages
	drawn   []int      // columns of the lines on the terminal
	told    int64      // the app's ToldCount when they were drawn
	line    TheLine    // nil: not known
	heardOf meter      // of what comes over it
	hang    []string   // operators that were said to hang
	Wait    sync.WaitGroup
	Stop    context.CancelFunc
}

const (
	drawEvery = 200 * time.Millisecond
	jsonEvery = 250 * time.Millisecond
	PipeEvery = 30 * time.Second
	// sharedEvery is for a terminal that another program writes to.
	sharedEvery = 5 * time.Second
)

// Start begins to show progress; the caller ends it with Close. Extend, if not nil, returns a message
// that embeds the given one.
func Start(ctx context.Context, a *cli.App, stages []Stage, extend func(messages.Status) cli.Message) *Bar {
	p := &Bar{App: a, stages: stages, extend: extend, start: time.Now(), meters: make([]meter, len(stages))}
	for i, s := range stages {
		p.meters[i].read(p.start, s.Done(), 0)
	}
	ctx, p.Stop = context.WithCancel(ctx)
	if a.Quiet {
		return p
	}
	p.Wait.Add(1)
	go func() {
		defer p.Wait.Done()
		p.run(ctx)
	}()
	return p
}

// Close draws the last state and leaves the cursor below it. Bars with a caption are erased instead.
func (p *Bar) Close() {
	if len(p.App.Caption) > 0 {
		p.erase()
		return
	}
	p.Stop()
	p.Wait.Wait()
	if p.App.ShowsStatus() && cli.Terminal(p.App.Err) {
		p.draw()
	}
}

// erase ends the bars, and leaves nothing of them.
func (p *Bar) erase() {
	p.Stop()
	p.Wait.Wait()
	p.Above(func() {})
}

func (p *Bar) run(ctx context.Context) {
	every := PipeEvery
	switch {
	case p.App.JSON:
		every = jsonEvery
	case p.App.MayRedraw():
		every = drawEvery
	case cli.Terminal(p.App.Err):
		every = sharedEvery
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	look := time.NewTicker(hangEvery)
	defer look.Stop()
	asked := make(chan os.Signal, 1)
	defer notifyProgress(asked)()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			p.Show()
		case <-look.C:
			p.tellHanging()
		case <-asked:
			p.printLine()
		}
	}
}

func (p *Bar) Show() {
	switch {
	case p.App.JSON:
		p.emit()
	case p.App.MayRedraw():
		p.draw()
	case cli.Terminal(p.App.Err):
		p.printIfMoved()
	default:
		p.printLine()
	}
}

// Note writes a status line, above the bars if there are any.
func (p *Bar) Note(format string, args ...any) { p.Above(func() { p.App.Say(format, args...) }) }

// Above clears the bars, so that what write prints stays.
func (p *Bar) Above(write func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.canErase() {
		fmt.Fprintf(p.App.Err, "\x1b[%dA\x1b[J", p.rows(p.width()))
	}
	p.drawn = nil
	p.startLine()
	write()
}

// canErase reports whether the bars are the last lines on the terminal. Otherwise a warning would vanish in their place.
func (p *Bar) canErase() bool { return len(p.drawn) > 0 && p.told == p.App.ToldCount() }

// figures reads the stages. The caller holds the lock.
func (p *Bar) figures() []figures {
	out, now := make([]figures, len(p.stages)), time.Now()
	for i, s := range p.stages {
		out[i] = p.meters[i].read(now, s.Done(), s.Total())
		out[i].unit = s.Unit
	}
	return out
}

// silence says that no node has taken or sent anything for a while; nothing if that is not so.
func (p *Bar) silence(all []figures) string {
	if text := p.away(); text != "" {
		return text
	}
	if p.heard() {
		return ""
	}
	for i, s := range p.stages {
		f := all[i]
		transfersBytes := s.Name != "read" && s.Unit == ""
		hasStalled := f.done < f.total && f.still >= silentAfter
		switch span := prose.FormatSpan(f.still.Truncate(time.Second)); {
		case !transfersBytes || !hasStalled:
		case s.OfCopy:
			return "the off-site copy has made no progress for " + span + "; waiting"
		case !p.App.Offline:
			return p.App.Terms("no node has", "the store has not") + " answered for " + span + "; waiting"
		}
	}
	return ""
}

func (p *Bar) draw() {
	p.mu.Lock()
	defer p.mu.Unlock()
	width := p.width()
	all := p.figures()
	var lines []string
	for _, text := range p.App.Caption {
		lines = append(lines, visible.Text(text))
	}
	for i, s := range p.stages {
		lines = append(lines, line(s.Name, all[i], width-1))
	}
	if text := p.silence(all); text != "" {
		lines = append(lines, longest(width-1, text, "no answer"))
	}
	p.startLine()
	var b strings.Builder
	if p.canErase() {
		fmt.Fprintf(&b, "\x1b[%dA", p.rows(width))
	}
	b.WriteString("\x1b[J")
	p.drawn, p.told = p.drawn[:0], p.App.ToldCount()
	for _, text := range lines {
		b.WriteString(text + "\n")
		p.drawn = append(p.drawn, prose.Columns(text))
	}
	io.WriteString(p.App.Err, b.String())
}

// startLine leaves the line that another program may not have finished. A full row of spaces wraps only if it
// begins after the first column, so it adds no empty line.
func (p *Bar) startLine() {
	if p.App.JSON || p.App.MayRedraw() {
		return
	}
	if columns := p.columns(); columns > 0 {
		fmt.Fprint(p.App.Err, strings.Repeat(" ", columns), "\r")
	}
}

// columns is the width that the terminal reports; 0 if it reports none, or is no terminal.
func (p *Bar) columns() int {
	if f, ok := p.App.Err.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil {
			return width
		}
	}
	return 0
}

// width is that of the bars.
func (p *Bar) width() int {
	if columns := p.columns(); columns > 0 {
		return max(columns, narrowest)
	}
	return 80
}

// rows is how many rows the lines that were drawn take on a terminal of this width: it may
// have been made narrower since.
func (p *Bar) rows(width int) (n int) {
	for _, columns := range p.drawn {
		n += max(1, (columns+width-1)/width)
	}
	return n
}

// printIfMoved stays silent while nothing happens, since the other program may be waiting for an answer.
func (p *Bar) printIfMoved() {
	p.mu.Lock()
	all := p.figures()
	hasMoved := slices.ContainsFunc(all, func(f figures) bool { return f.done > 0 && f.still < sharedEvery })
	isWorthLine := hasMoved || p.silence(all) != ""
	p.mu.Unlock()
	if isWorthLine {
		p.printLine()
	}
}

func (p *Bar) printLine() {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.figures()
	var parts []string
	for i, s := range p.stages {
		parts = append(parts, s.Name+" "+all[i].text())
	}
	if text := p.silence(all); text != "" {
		parts = append(parts, text)
	}
	p.startLine()
	fmt.Fprintf(p.App.Err, "holdfast: %s\n", strings.Join(parts, "; "))
}
