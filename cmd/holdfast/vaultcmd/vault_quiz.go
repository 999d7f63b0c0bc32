package vaultcmd

import (
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"holdfast/cmd/holdfast/cli"
	"holdfast/recovery/paper"
	"holdfast/seal"
)

// askWords asks on a terminal for three words of a new kit. The vault exists whatever the
// answers are, so giving up is only a warning.
func askWords(a *cli.App, e seal.Entropy, file string) {
	in, ok := a.In.(*os.File)
	if !ok || !cli.Terminal(in) || !cli.Terminal(a.Err) {
		return
	}
	cli.Writef(a.Err, "print %s now, then type three words from the paper (they are not shown; Enter skips)\n", file)
	if !quizOn(a, in, paper.Quiz(e)) {
		a.Warn("the vault was created, but the printout was not checked: compare it with %s before you delete that file", file)
		return
	}
	cli.Writef(a.Err, "all three words are right\n")
}

// quizOn reads in raw mode, where nothing is echoed and Ctrl-C and Ctrl-D end the input.
func quizOn(a *cli.App, in *os.File, questions []paper.Question) bool {
	before, err := term.MakeRaw(int(in.Fd()))
	if err != nil {
		return false
	}
	defer func() { _ = term.Restore(int(in.Fd()), before) }() // fails only if the terminal is gone
	t := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{in, a.Err}, "")
	return quiz(questions, t.ReadPassword)
}

// quizTries is how often one word is asked for.
const quizTries = 3

// quiz reports whether every question was answered. An empty answer gives up.
func quiz(questions []paper.Question, ask func(prompt string) (string, error)) bool {
	for _, q := range questions {
		prompt := fmt.Sprintf("word %d: ", q.Number)
		for try := 1; ; try++ {
			answer, err := ask(prompt)
			if err == nil && q.Accepts(answer) {
				break
			}
			if err != nil || strings.TrimSpace(answer) == "" || try == quizTries {
				return false
			}
			prompt = fmt.Sprintf("that is not word %d; try again: ", q.Number)
		}
	}
	return true
}
