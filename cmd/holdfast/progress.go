package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"
)

// stage is one bar: how far one part of the work is.
type stage struct {
	name  string // read, place, fetch, verify
	done  func() int64
	total func() int64 // 0: not known
}

// progress redraws bars on a terminal, writes a line now and then into a pipe, and
// JSON lines where those are wanted.
type progress struct {
	app    *app
	stages []stage
	extra  func() map[string]any // more fields of a JSON status line

	start   time.Time
	mu      sync.Mutex // one writes at a time; also for what follows
	meters  []meter    // of the stages
	drawn   []int      // columns of the lines on the terminal
	line    theLine    // nil: not known
	heardOf meter      // of what comes over it
	hang    []string   // operators that were said to hang
	wait    sync.WaitGroup
	stop    context.CancelFunc
}

const (
	drawEvery = 200 * time.Millisecond
	jsonEvery = 250 * time.Millisecond
	pipeEvery = 30 * time.Second
)

// watch begins to show progress; the caller ends it with close.
func (a *app) watch(ctx context.Context, stages []stage, extra func() map[string]any) *progress {
	p := &progress{app: a, stages: stages, extra: extra, start: time.Now(), meters: make([]meter, len(stages))}
	for i, s := range stages {
		p.meters[i].read(p.start, s.done(), 0)
	}
	ctx, p.stop = context.WithCancel(ctx)
	if a.quiet {
		return p
	}
	p.wait.Add(1)
	go func() {
		defer p.wait.Done()
		p.run(ctx)
	}()
	return p
}

// close draws the last state and leaves the cursor below it.
func (p *progress) close() {
	p.stop()
	p.wait.Wait()
	if !p.app.quiet && !p.app.json && terminal(p.app.err) {
		p.draw()
	}
}

func (p *progress) run(ctx context.Context) {
	every := pipeEvery
	switch {
	case p.app.json:
		every = jsonEvery
	case terminal(p.app.err):
		every = drawEvery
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
			p.show()
		case <-look.C:
			p.tellHanging()
		case <-asked:
			p.printLine()
		}
	}
}

func (p *progress) show() {
	switch {
	case p.app.json:
		p.emit()
	case terminal(p.app.err):
		p.draw()
	default:
		p.printLine()
	}
}

// note writes a status line, above the bars if there are any.
func (p *progress) note(format string, args ...any) { p.above(func() { p.app.say(format, args...) }) }

// above clears the bars, so that what write prints stays.
func (p *progress) above(write func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.drawn) > 0 {
		fmt.Fprintf(p.app.err, "\x1b[%dA\x1b[J", p.rows(p.width()))
		p.drawn = nil
	}
	write()
}

// figures reads the stages. The caller holds the lock.
func (p *progress) figures() []figures {
	out, now := make([]figures, len(p.stages)), time.Now()
	for i, s := range p.stages {
		out[i] = p.meters[i].read(now, s.done(), s.total())
	}
	return out
}

// silence says that no node has taken or sent anything for a while; nothing if that is not so.
func (p *progress) silence(all []figures) string {
	if text := p.away(); text != "" {
		return text
	}
	if p.app.offline || p.heard() {
		return ""
	}
	for i, s := range p.stages {
		if f := all[i]; s.name != "read" && f.done < f.total && f.still >= silentAfter {
			return fmt.Sprintf("no node has answered for %s; waiting", formatSpan(f.still.Truncate(time.Second)))
		}
	}
	return ""
}

func (p *progress) draw() {
	p.mu.Lock()
	defer p.mu.Unlock()
	width := p.width()
	var b strings.Builder
	if len(p.drawn) > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", p.rows(width))
	}
	b.WriteString("\x1b[J")
	all := p.figures()
	var lines []string
	for i, s := range p.stages {
		lines = append(lines, line(s.name, all[i], width-1))
	}
	if text := p.silence(all); text != "" {
		lines = append(lines, longest(width-1, text, "nodes are silent"))
	}
	p.drawn = p.drawn[:0]
	for _, text := range lines {
		b.WriteString(text + "\n")
		p.drawn = append(p.drawn, len(text))
	}
	io.WriteString(p.app.err, b.String())
}

// width is that of the terminal.
func (p *progress) width() int {
	if f, ok := p.app.err.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			return max(width, narrowest)
		}
	}
	return 80
}

// rows is how many rows the lines that were drawn take on a terminal of this width: it may
// have been made narrower since.
func (p *progress) rows(width int) (n int) {
	for _, columns := range p.drawn {
		n += max(1, (columns+width-1)/width)
	}
	return n
}

func (p *progress) printLine() {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.figures()
	var parts []string
	for i, s := range p.stages {
		parts = append(parts, s.name+" "+all[i].text())
	}
	if text := p.silence(all); text != "" {
		parts = append(parts, text)
	}
	fmt.Fprintf(p.app.err, "holdfast: %s\n", strings.Join(parts, "; "))
}

func (p *progress) emit() {
	first := p.stages[0]
	fields := map[string]any{
		"message_type": "status", "stage": first.name,
		"seconds_elapsed": int64(time.Since(p.start).Seconds()),
		"bytes_done":      first.done(), "total_bytes": first.total(),
	}
	if total := first.total(); total > 0 {
		fields["percent_done"] = min(1, float64(first.done())/float64(total))
	}
	if len(p.stages) > 1 {
		fields["bytes_placed"] = p.stages[1].done()
	}
	p.mu.Lock()
	all := p.figures()
	silence := p.silence(all)
	var hanging []string
	if p.line != nil {
		hanging = p.line.Hanging()
	}
	p.mu.Unlock()
	if f := all[0]; f.rate > 0 && f.done < f.total {
		fields["seconds_remaining"] = (f.total - f.done) / f.rate
	}
	if silence != "" {
		fields["waiting"] = silence
	}
	if len(hanging) > 0 {
		fields["hanging"] = hanging
	}
	if p.extra != nil {
		for k, v := range p.extra() {
			fields[k] = v
		}
	}
	p.app.emit(fields)
}
