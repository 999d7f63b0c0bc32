//go:build slow

package hosted

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"holdfast/testnet/hosts"
)

// page is the commands of a start page.
type page struct {
	t      *testing.T
	blocks []*block
}

// block is some commands, and the lines that the page shows of their output.
type block struct {
	commands, shown string
	isTyped         bool
}

// readPage replaces some words of the page, which are given in pairs.
func readPage(t *testing.T, name string, oldAndNew ...string) page {
	t.Helper()
	text, err := os.ReadFile("../../docs/start/" + name)
	if err != nil {
		t.Fatal(err)
	}
	p := page{t: t}
	for _, m := range regexp.MustCompile("```sh\n([^`]*)\n```(?:\\s*```text\n([^`]*)\n```)?").FindAllStringSubmatch(string(text), -1) {
		p.blocks = append(p.blocks, &block{commands: m[1], shown: m[2]})
	}
	p.fill(oldAndNew...)
	return p
}

func (p page) fill(oldAndNew ...string) {
	for _, b := range p.blocks {
		b.commands = strings.NewReplacer(oldAndNew...).Replace(b.commands)
		b.shown = strings.NewReplacer(oldAndNew...).Replace(b.shown)
	}
}

// take returns the first block that has some words. A line feed at their end also matches the end of the block.
func (p page) take(words string) *block {
	p.t.Helper()
	for _, b := range p.blocks {
		if strings.Contains(b.commands+"\n", words) {
			b.isTyped = true
			return b
		}
	}
	p.t.Fatalf("the page has no block with %q", words)
	return nil
}

// typeAt types the block with some words, compares the output that the page shows, and returns the screen.
func (p page) typeAt(h *hosts.Host, user, words string) string {
	p.t.Helper()
	b := p.take(words)
	screen := h.Run(user, b.commands)
	shows(p.t, screen, strings.Split(b.shown, "\n")...)
	return screen
}

func (p page) wantAllTyped() {
	p.t.Helper()
	for _, b := range p.blocks {
		if !b.isTyped {
			p.t.Errorf("not typed: %s", b.commands)
		}
	}
}
