//go:build slow

package vaultcmd

import (
	"bufio"
	"fmt"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/seal"
)

func TestThreeWordsOnATerminal(t *testing.T) {
	e := seal.Entropy{7, 7, 7}
	words := strings.Fields(e.Phrase())
	// Each answer is a format for the right word.
	for _, c := range []struct {
		answers []string
		end     string
	}{
		{[]string{"%s\r", "x%s\r", " %s \r", "%s\r"}, "all three words are right"},
		{[]string{"%s\r", "%.0s\r"}, "was not checked"},
		{[]string{"%.0s\x03"}, "was not checked"},
		{[]string{"x%s\r", "x%s\r", "x%s\r"}, "was not checked"},
	} {
		screen, program := clitest.NewTerminal(t)
		done := make(chan struct{})
		go func() {
			defer close(done)
			askWords((&cli.App{In: program, Err: program}), e, "kit.html")
			fmt.Fprint(program, "$")
		}()
		r := bufio.NewReader(screen)
		for _, answer := range c.answers {
			shown, _ := r.ReadString(':')
			var n int
			if _, err := fmt.Sscanf(shown[strings.LastIndex(shown, "word "):], "word %d", &n); err != nil || strings.Contains(shown, "abandon") {
				t.Fatalf("%q is no prompt, or echoes a word: %v", shown, err)
			}
			fmt.Fprintf(screen, answer, words[n-1])
		}
		if rest, _ := r.ReadString('$'); !strings.Contains(rest, c.end) {
			t.Errorf("%q: %q", c.answers, rest)
		}
		<-done
	}
	a, _, stderr := clitest.New()
	if askWords(a, e, "kit.html"); stderr.Len() > 0 {
		t.Errorf("without a terminal: %q", stderr)
	}
}
