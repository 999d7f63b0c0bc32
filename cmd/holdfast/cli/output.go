package cli

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"

	"holdfast/app/diagnosis"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/visible"
	"holdfast/p2p/denial"
	"holdfast/vault/failure"
	"holdfast/vault/object"
)

// Printf writes a result, unless a job was to be silent. Nothing but results goes to standard
// output.
func (a *App) Printf(format string, args ...any) {
	if !a.Silent {
		remedy.Completer(a.Hints.Complete).Fill(args)
		a.wrote(Writef(a.Out, format, args...))
	}
}

// wrote remembers that a full disk has cut the results. Without standard output nobody wants them.
func (a *App) wrote(err error) {
	if diskfault.Of(err).LacksRoom() {
		a.cut.Store(true)
	}
}

var ErrCut = errors.New("the output is incomplete: no disk space is left for standard output")

// Written is the end of a command whose results somebody works with. Hint says how to get them.
func (a *App) Written(end error, hint ...remedy.Remedy) error {
	if !a.cut.Load() {
		return end
	}
	return exit.WithRemedy(errors.Join(ErrCut, end), exit.Full, hint...)
}

// PrintFile writes a whole text file: as it is into a pipe, line by line on a terminal.
func (a *App) PrintFile(text string) error {
	if !Terminal(a.Out) {
		_, err := io.WriteString(a.Out, text)
		return err
	}
	for line := range strings.Lines(text) {
		a.Printf("%s\n", strings.TrimSuffix(line, "\n"))
	}
	return nil
}

// PrintSentence writes a line that a terminal would break in the middle of a word.
func (a *App) PrintSentence(text string) {
	text = prose.Wrap(visible.Text(text), a.Width())
	for line := range strings.Lines(text + "\n") {
		a.Printf("%s\n", strings.TrimSuffix(line, "\n"))
	}
}

// Width returns the columns of the terminal that shows results; 0 for a pipe, or if it does not say.
func (a *App) Width() int { return widthOf(a.Out) }

// OutputMode returns the mode of the file that takes results; 0 if they go to none.
func (a *App) OutputMode() fs.FileMode {
	if f, ok := a.Out.(*os.File); ok {
		if info, err := f.Stat(); err == nil {
			return info.Mode()
		}
	}
	return 0
}

// Tell writes a line to standard error, even for a quiet command.
func (a *App) Tell(text string) {
	a.toldCount.Add(1)
	writeFolded(a.Err, text)
}

// ToldCount is the number of warnings and status lines so far. Progress bars watch it, so that they erase none.
func (a *App) ToldCount() int64 { return a.toldCount.Load() }

// Say writes a status line for a person, unless none is wanted.
func (a *App) Say(format string, args ...any) {
	if a.ShowsStatus() {
		a.Tell("holdfast: " + a.Sprintf(format, args...))
	}
}

// Warn writes what a person should know although the command goes on.
func (a *App) Warn(format string, args ...any) { a.WarnAs("", format, args...) }

// WarnAs is Warn with a kind, which a warning needs if the page can meet it in ordinary use.
func (a *App) WarnAs(kind messages.WarningKind, format string, args ...any) {
	if a.JSON {
		a.EmitErr(messages.Warning{Kind: kind, Message: a.Sprintf(format, args...)})
		return
	}
	for i, arg := range args {
		if err, ok := arg.(error); ok {
			args[i] = a.Diagnosis().InFolders(err)
		}
	}
	a.Tell("warning: " + failure.Shorten(prose.OneLine(a.Sprintf(format, args...)), 400))
}

// Sprintf words a line that is about to be printed. Each command, remedy and plan among the arguments gains the flags
// that it needs in this run. All of the app's functions that take a format do that.
func (a *App) Sprintf(format string, args ...any) string {
	return remedy.Completer(a.Hints.Complete).Sprintf(format, args...)
}

// Aside sends results to standard error until end is called, for a preparation whose results are not the command's.
func (a *App) Aside() (end func()) {
	out := a.Out
	a.Out = a.Err
	return func() { a.Out = out }
}

// Buffered runs a function that prints many lines. A terminal gets each at once.
func (a *App) Buffered(run func()) {
	if out := a.Out; !Terminal(out) {
		w := bufio.NewWriterSize(out, 64<<10)
		a.Out = w
		defer func() { a.Out = out; a.wrote(w.Flush()) }()
	}
	run()
}

// Fail says what went wrong in two lines, and returns the exit code.
func (a *App) Fail(err error) int {
	a.Outcome.Failure = err
	e := exit.Explain(err)
	e.Exit.Code = a.exitCode(e.Exit)
	if a.Reported {
		return e.Exit.Code
	}
	e.Hint = a.hintForDisks(err).Ordered()
	if more := new(diagnosis.MoreHint); errors.As(err, more) {
		e.Hint = append(e.Hint, more.Step)
	}
	e.Hint = e.Hint.Each(a.Hints.Complete)
	hint := e.Hint.String()
	var stuck diagnosis.StuckError
	isStuck := errors.As(err, &stuck)
	if a.JSON {
		a.EmitErr(messages.Failure{
			Code: e.Exit.Code, Message: e.Message, Input: exit.InputOf(err), WaysOn: stuck.Ways, Remedies: e.Hint.Ordered(),
			Error: messages.FailureDetail{Code: e.Exit.Name, Class: e.Exit.Class, Hint: hint, Message: e.Message},
		})
		return e.Exit.Code
	}
	if isStuck && !a.Quiet {
		stuck.Write(func(format string, args ...any) { Writef(a.Err, format, args...) })
	}
	// Another failure beside a wait is still an error.
	var waiting Waiting
	if errors.As(err, &waiting) && !isStuck && waiting.Error() == err.Error() {
		a.Tell("waiting: " + prose.OneLine(cmp.Or(waiting.Text, e.Message)))
		a.Tell("next: " + prose.OneLine(hint))
		return e.Exit.Code
	}
	a.Tell("error: " + failure.Shorten(prose.OneLine(e.Message), errorRoom(e.Exit, err)))
	if short, ok := errors.AsType[*object.ShortageError](err); ok && a.Verbose > 0 {
		a.Tell("details: " + failure.Shorten(prose.OneLine(short.Details()), 2000))
	}
	a.Tell("hint: " + prose.OneLine(hint))
	return e.Exit.Code
}

// errorRoom is how many bytes of an error are shown. It is less where the text may quote a whole file, or lists
// every address that was dialled.
func errorRoom(k exit.Kind, err error) int {
	quotesInput := k.Name == exit.Usage.Name || k.Name == exit.Config.Name
	if quotesInput || denial.Silence(err) && !denial.In(err) {
		return 400
	}
	return 2000
}
