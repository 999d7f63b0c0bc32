//go:build slow

package linesearch

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/testnet/stories/streettest"
	"holdfast/vault/status"
)

// This file holds what people do. They know only status and recover, and take every other command from the screen.

// mostTries ends a story in which the hints lead in a circle.
const mostTries = 8

var (
	stepLine     = regexp.MustCompile(`(?m)^  holdfast (.*)$`)
	leftInTarget = regexp.MustCompile(`the files are in (\S+); they were not moved`)
	moveHint     = regexp.MustCompile(`(?m)holdfast (vault move.*)$`)
	acceptsHint  = regexp.MustCompile(`(--[a-z-]+) accepts less protection`)
	shownKit     = regexp.MustCompile(`(?s)Print the kit.*?(/\S+kit\.txt)`)
)

// resume plays one shop from its first command until it has moved.
func (p *person) resume() {
	began := time.Now()
	switch {
	case !p.dies:
		p.write("orders", p.orders)
		p.move(strings.Fields(p.find(moveHint, p.look("status").Out)))
	case p.returns:
		p.comeBack()
	default:
		return
	}
	if p.resumed.IsZero() || p.resumed.Sub(began) > 24*time.Hour {
		p.Fatalf("%s has not backed up within a day", p.name)
	}
	p.Logf("%s backs up again after %v, and has moved after %v", p.name, p.resumed.Sub(began), time.Since(began))
}

// recoverFiles gets the last files back on a new machine, and returns the screen.
func (p *person) recoverFiles() string {
	p.machine = p.Add(shopLine())
	recovered := p.must(p.count("recover", "--phrase-file", p.oldKit, "--target", p.machine.Path("restored")))
	if left := leftInTarget.FindStringSubmatch(recovered.Out); left != nil { // recover moves nothing to a place such as /dev/shm
		p.Must(os.Rename(left[1], p.folder))
	}
	if p.contentsOf(p.folder) != p.saved[len(p.saved)-1] {
		p.Fatalf("%s has not got its last files back", p.name)
	}
	return recovered.Out
}

// comeBack recovers on a new machine, and takes the steps with which that ends.
func (p *person) comeBack() {
	screen := p.recoverFiles()
	p.write("orders", p.orders)
	for _, step := range stepLine.FindAllStringSubmatch(screen, -1) {
		if args := strings.Fields(step[1]); slices.Contains(args, "CODE") {
			p.join(args)
		} else {
			p.move(append(args, "--no-schedule", "--no-dumps")) // so it leaves the real machine's timers and databases alone
		}
	}
}

// join has an operator invite the shop under its old name. The test stands in for the service manager.
func (p *person) join(args []string) {
	inviter := p.operators()[0]
	code := p.find(regexp.MustCompile(`(hfinv1\S+)`), inviter.must(inviter.count("network", "invite", p.name)).Out)
	listen := fmt.Sprintf("/ip4/%s/tcp/4710", p.machine.Machine.Addr())
	p.must(p.count(append(filledIn(args, "CODE", code, "SIZE", "70MB"), "--listen", listen, "--router", "off", "--no-service")...))
	p.machine.Shrink(nodeSize)
	time.Sleep(time.Minute)
}

// move repeats a command after each kill, and follows the hint of each failure, until it succeeds.
func (p *person) move(args []string) {
	for range mostTries {
		before := p.room()
		r, killed := p.tryToMove(args)
		p.read(r.Out)
		switch {
		case killed:
			p.afterKill()
		case r.Code == 0:
			p.judgeEnd(r.Out)
			return
		default:
			p.judgeRefusal(r, before)
			args = p.follow(r, args)
		}
	}
	p.Fatalf("%s has not moved in %d tries", p.name, mostTries)
}

// tryToMove plays the next kill. The result of a killed command has only what was on the screen by then.
func (p *person) tryToMove(args []string) (r streettest.Result, killed bool) {
	if len(p.kills) == 0 {
		return p.count(args...), false
	}
	var due time.Time
	var shown string
	asked := 0
	r, killed = p.machine.KillWhen(func() bool {
		shown = p.terminal.Shown()
		next := slices.IndexFunc(p.kills, func(k kill) bool { return strings.Contains(shown, k.words) })
		if next >= 0 && due.IsZero() { // a move may leave out the steps of earlier kills
			due, p.kills = time.Now().Add(p.kills[next].delay), p.kills[next:]
		}
		return !due.IsZero() && time.Now().After(due)
	}, func(ctx context.Context) streettest.Result {
		return p.machine.TryAt(ctx, p.terminal, p.answers(&asked), args...)
	})
	p.questions += asked
	if killed {
		r.Out = shown + "\nkilled " + p.kills[0].String()
	} else {
		p.commands++
	}
	p.tell(args, r)
	return r, killed
}

func (p *person) afterKill() {
	done := p.kills[0]
	p.kills = p.kills[1:]
	time.Sleep(time.Minute)
	if done.thenRun {
		p.write("note", 1000+len(p.kills))
		p.read(p.look("run").Out)
	}
	p.audit()
}

// follow does what a failure advises, and returns the command to type next.
func (p *person) follow(failed streettest.Result, args []string) []string {
	if flag := acceptsHint.FindStringSubmatch(failed.Out); flag != nil {
		return append(args, flag[1])
	}
	for _, r := range failed.Advice.Failure.Plan {
		if r.Kind == situation.KindOf(status.StepMoreSpace) || r.Kind == situation.AskForSpace {
			p.askForRoom(r)
			return args
		}
	}
	p.Fatalf("%s cannot follow this: %v", p.name, failed.Advice.Failure)
	return nil
}

func (p *person) askForRoom(r remedy.Remedy) {
	more := int64(70) // megabytes
	if _, size, isNamed := strings.Cut(r.Text, "to offer "); isNamed {
		_, err := fmt.Sscanf(size, "%dMB", &more)
		p.Must(err)
	}
	for _, op := range p.operators() {
		if len(r.Names) == 0 || slices.Contains(r.Names, op.name) {
			total := op.machine.NodeStatus().Capacity/1_000_000 + more
			op.must(op.count(filledIn(r.Command, "TOTAL", fmt.Sprint(total, "MB"))...))
		}
	}
	time.Sleep(time.Minute)
}

// read takes note of what a screen shows: a kit to print, a saved backup, and an eviction.
func (p *person) read(screen string) {
	if kit := shownKit.FindStringSubmatch(screen); kit != nil && p.newKit == "" {
		p.newKit = filepath.Join(p.Dir, p.name+"-new-kit.txt")
		p.printKit(kit[1], p.newKit)
	}
	if acknowledgement.MatchString(screen) {
		p.saved = append(p.saved, p.contentsOf(p.folder))
		if p.resumed.IsZero() {
			p.resumed = time.Now()
		}
	}
	if eviction.MatchString(screen) {
		p.needsOldKit = false
	}
}

// answers counts the questions. An unknown one fails the story.
func (p *person) answers(asked *int) streettest.Answerer {
	leave := map[bool]string{true: "yes", false: "no"}[p.leavesHistory]
	known := map[string]string{
		"back at that path?": "yes", "gone for good": "yes", "Type match": "match", "Create it and move?": "yes",
		"Resume job": "yes", "Leave these behind": leave, "mail address": "", "all the same?": "yes",
		"saved keys": p.stick, "lost or replaced?": "yes",
	}
	return func(question string) string {
		*asked++
		for words, answer := range known {
			if strings.Contains(question, words) {
				return answer
			}
		}
		p.Errorf("%s does not know the question %q", p.name, question)
		return "\x04" // Ctrl-D
	}
}

// count types a command that is needed to resume.
func (p *person) count(args ...string) streettest.Result {
	p.commands++
	return p.typeIn(&p.questions, args)
}

// look types a command that does not count: one that only reads, or that a timer starts.
func (p *person) look(args ...string) streettest.Result { return p.typeIn(new(int), args) }

func (p *person) typeIn(asked *int, args []string) streettest.Result {
	r := p.machine.TryAt(p.Context(), p.terminal, p.answers(asked), args...)
	p.tell(args, r)
	return r
}

func (p *person) tell(args []string, r streettest.Result) {
	text := fmt.Sprintf("%s$ holdfast %.200s\n%s\nexit %d after %v", p.name, strings.Join(args, " "), withoutBars(r.Out), r.Code, r.Took)
	p.Log(strings.ReplaceAll(text, p.Dir, ""))
}

// withoutBars leaves out the redrawn lines of progress.
func withoutBars(screen string) string {
	return regexp.MustCompile(`(?m)^.*(B/s|\d%).*\n`).ReplaceAllString(screen, "")
}

func (p *person) must(r streettest.Result) streettest.Result {
	if p.Helper(); r.Code != 0 {
		p.Fatalf("the last command of %s has failed", p.name)
	}
	return r
}

// find returns the first group of a pattern that a screen must have.
func (p *person) find(pattern *regexp.Regexp, screen string) string {
	found := pattern.FindStringSubmatch(screen)
	if p.Helper(); found == nil {
		p.Fatalf("the screen of %s lacks %s", p.name, pattern)
	}
	return found[1]
}

// filledIn replaces placeholders, each of which is followed by its value.
func filledIn(args []string, pairs ...string) []string {
	args = slices.Clone(args)
	for pair := range slices.Chunk(pairs, 2) {
		if i := slices.Index(args, pair[0]); i >= 0 {
			args[i] = pair[1]
		}
	}
	return args
}
