package cli

import (
	"context"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/term"

	"holdfast/internal/ident"
	"holdfast/internal/version"
	"holdfast/p2p/shardrpc"
	"holdfast/vault"
	"holdfast/vault/jobs"
	"holdfast/vault/local"
	"holdfast/vault/news"
)

// App is what every verb has at hand: the streams, and the flags that all share.
type App struct {
	In       io.Reader
	Out, Err io.Writer
	Now      func() time.Time // the system's clock if nil
	Args     []string         // the command line, as typed
	Program  string           // this executable, if it may be started again in the background
	NoHelp   error            // why -h was no call for help; a help function cannot return it

	JSON            bool
	Quiet           bool // -q: no progress, no status lines
	Twice           bool // -qq was given
	Vault           string
	CurrentOperator string // see local.Options

	Wait Span // for another command on this machine that writes

	Compat  compat // see LikeRestic
	Verb    string // that runs, if restic has it too
	Verbose int    // how often -v was given
	NoScan  bool   // a backup does not measure its sources first

	Grace func() (time.Duration, error) // see PromptOptions; nil waits for every node

	// UnmountedBy returns the job that keeps a disk of a vault's store unmounted now. It may be nil.
	UnmountedBy func(vault string) (jobs.State, bool)

	Up, Down LineRate // limits of what is sent and received

	Process *shardrpc.Process // see local.Options; nil unless the command may run the seats itself

	Silent   bool // -qq for a job: no results either
	Offline  bool // data comes from disks, so no node is to blame for a pause
	ListRead bool // a list has used up standard input
	Reported bool // an exit code was chosen and said by the verb itself

	Outcome Outcome // what the command has reported

	CheckOnly bool // stop before the vault is opened: see ErrChecked

	Lists []fs.FileInfo // where lists were read from: see ReadList

	cut atomic.Bool // results are missing on standard output: see written

	Automatic bool    // holdfast has started the command by itself, and no person or script
	Stored    *Stored // shared with the commands that this one runs

	Hints     *HintFlags    // shared with the commands that a job runs
	lastVault sharedSession // that was opened; see WithAdvice

	// Forward sends news of a vault on the notify routes of the job that runs; nil if none does.
	Forward func(context.Context, ident.CID, []news.News)
	// Stranded tells that job which snapshots its keep rules can never delete; nil if none runs.
	Stranded func(ids []string)
	// Batch names the jobs that setup runs one after the other.
	Batch []string
	// Caption stands above the progress bars of a step whose caller reports the result. Both vanish when the step ends.
	Caption []string

	outer    *App        // runs this one; may be nil
	ownStore atomic.Bool // see SetOwnStore
	kitFiles []string    // that NoteKitFiles could not record yet

	reading   chan keystrokes // a read of the terminal that has not returned yet; see ReadKeys
	toldCount atomic.Int64
	isShared  atomic.Bool // see ShareTerminal; only that of the outermost app counts
}

// sharedSession stands for atomic.Pointer[vault.Session]. With that type, every importer would compile a wrapper for
// each method that a session embeds.
type sharedSession struct{ value atomic.Value }

func (p *sharedSession) Store(s *vault.Session) { p.value.Store(s) }

func (p *sharedSession) Load() *vault.Session {
	s, _ := p.value.Load().(*vault.Session)
	return s
}

// Stdio returns the app for this process's own streams.
func Stdio() *App {
	return &App{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Wait: Span(local.DefaultWait)}
}

// Clock returns the time on this machine.
func (a *App) Clock() time.Time {
	if a.Now == nil {
		return time.Now()
	}
	return a.Now()
}

// Version is the release's number, with the commit where the build knows it.
func Version() string { return version.String() }

// Terminal reports whether w is one, so that bars and escape codes are welcome.
func Terminal(w any) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// ShareTerminal notes that another program may write to the terminal from now on, such as a dump that asks for a password.
func (a *App) ShareTerminal() { a.outermost().isShared.Store(true) }

// MayRedraw reports whether standard error is a terminal on which all that this command erases is its own.
func (a *App) MayRedraw() bool { return Terminal(a.Err) && !a.outermost().isShared.Load() }

func (a *App) outermost() *App {
	for a.outer != nil {
		a = a.outer
	}
	return a
}

// Inner returns the app for a command that this one runs, with the same output.
func (a *App) Inner(in io.Reader) *App {
	inner := &App{
		outer: a, In: in, Out: a.Out, Err: a.Err, Now: a.Now, Args: a.Args, Hints: a.Hints,
		Forward: a.Forward, Stranded: a.Stranded, Batch: a.Batch, Stored: a.Stored, Caption: a.Caption,
	}
	inner.ownStore.Store(a.ownStore.Load())
	return inner
}

// ForStep returns the app for another command's work in a vault. It has no input, and follows --json and --quiet.
func (a *App) ForStep(vaultName string) *App {
	step := a.Inner(strings.NewReader(""))
	step.JSON, step.Quiet, step.Vault = a.JSON, a.Quiet, vaultName
	return step
}

// DiscardResults drops all that would go to standard output.
func (a *App) DiscardResults() { a.Out = io.Discard }

// Divert sends results to standard error until the returned function is called.
func (a *App) Divert() (undo func()) {
	out := a.Out
	a.Out = a.Err
	return func() { a.Out = out }
}
