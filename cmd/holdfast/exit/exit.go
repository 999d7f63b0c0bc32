package exit

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"holdfast/health/situation"
	"holdfast/internal/errkind"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/vault/backuprun"
	"holdfast/vault/charters"
)

// Kind is a way in which the program ends. The table is part of the contract with
// scripts: the one in docs/reference/exit-codes.md is generated from it.
type Kind struct {
	Code  int
	Name  string
	Class string // permanent: the same command fails again; temporary: it may not
	Text  string
}

var (
	Done        = Kind{0, "OK", "", "done; for a backup: certified, with at least the margin that `status` calls safe"}
	Failed      = Kind{1, "E_FAILED", "permanent", "failed, nothing saved"}
	Unread      = Kind{3, "E_SOURCE_UNREAD", "temporary", "done, but some source files could not be read, a source that held files is empty, a database may be torn, a bucket may lack its newest writes, a log lacks the chosen second, or the first upload to a copy has not finished"}
	Below       = Kind{4, "E_BELOW_TARGET", "temporary", "saved, but the margin is below the one that `status` calls safe; for `check`: shards are missing"}
	CannotStop  = Kind{7, "E_CANNOT_STOP", "temporary", "can-stop: no; for `node drain`: not safe to wipe"}
	Attention   = Kind{8, "E_ATTENTION", "permanent", "`status --exit-code`: not every byte is safe, a source is overdue, a drill or job has failed or is overdue, an operator is leaving, the buckets or a gateway have an alarm, a sudden loss is not accepted, something waits that deletes or lowers protection, or one of these cannot be checked; for `check`: nothing is damaged, but the vault is not safe; for `setup`: the backup is saved, but another step has failed"}
	NoVault     = Kind{10, "E_NO_VAULT", "permanent", "no such vault"}
	Busy        = Kind{11, "E_BUSY", "temporary", "another holdfast is writing to this vault on this machine, or a database that is to be restored is in use"}
	WrongPhrase = Kind{12, "E_WRONG_PHRASE", "permanent", "wrong recovery kit, passphrase or share"}
	NoRight     = Kind{13, "E_NO_RIGHT", "permanent", "this device has no right to do that"}
	Forbidden   = Kind{14, "E_RETENTION", "permanent", "retention, cooling-off or missing consent forbids it"}
	Full        = Kind{15, "E_FULL", "temporary", "quota or disk full"}
	Network     = Kind{20, "E_NETWORK", "temporary", "network out of reach, or too few nodes"}
	OutOfReach  = Kind{21, "E_DATA_OUT_OF_REACH", "temporary", "data out of reach now; try again"}
	Lost        = Kind{22, "E_DATA_LOST", "permanent", "data proven lost; the list is written"}
	Integrity   = Kind{23, "E_INTEGRITY", "permanent", "integrity: bytes were rejected"}
	Clock       = Kind{24, "E_CLOCK", "permanent", "clock unusable"}
	Usage       = Kind{64, "E_USAGE", "permanent", "usage"}
	Config      = Kind{65, "E_CONFIG", "permanent", "configuration"}
	Interrupted = Kind{130, "E_INTERRUPTED", "temporary", "interrupted"}
)

// All lists all of them, in the order of their codes.
func All() []Kind {
	return []Kind{
		Done, Failed, Unread, Below, CannotStop, Attention, NoVault, Busy, WrongPhrase,
		NoRight, Forbidden, Full, Network, OutOfReach, Lost, Integrity, Clock,
		Usage, Config, Interrupted,
	}
}

// kindOf returns the exit for the kind that an error carries. One without a kind has failed.
func kindOf(err error) Kind { return exitOf(errkind.Of(err)) }

func exitOf(kind errkind.Kind) Kind {
	for _, e := range All() {
		if kind != errkind.None && e.Code == kind.Code {
			return e
		}
	}
	return Failed
}

// ofErrors is the inverse of exitOf. Of several kinds with one code, it returns the first.
func (k Kind) ofErrors() errkind.Kind {
	for _, kind := range errkind.All() {
		if kind.Code == k.Code {
			return kind
		}
	}
	return errkind.Kind{Code: k.Code}
}

// explained is an error as a person is told of it.
type explained struct {
	Exit    Kind
	Message string
	Hint    remedy.Plan
}

// WithRemedy lets a verb say what to do about an error that only it understands.
func WithRemedy(err error, e Kind, remedies ...remedy.Remedy) error {
	return remedy.Fail(err, e.ofErrors(), remedies...)
}

// WithHint is WithRemedy for a step that names no command. That of lost data gives the data up.
func WithHint(err error, e Kind, hint string) error {
	return WithRemedy(err, e, remedy.Remedy{Text: hint, Destroys: e == Lost})
}

// AwaitNodes is WithRemedy for a failure that ends when the vault's nodes work again. The owner of a store has no nodes
// to wait for, and gets the remedies for his disks in the place of the step.
func AwaitNodes(err error, e Kind, step remedy.Remedy) error {
	return WithRemedy(err, e, step.As(situation.NodesReturn))
}

// PlanOf returns the remedies for an error.
func PlanOf(err error) remedy.Plan { return slices.Clone(explainCause(err).Hint) }

// Classify returns the kind of an error's exit code, and PlanOf.
func Classify(err error) (errkind.Kind, remedy.Plan) {
	e := explainCause(err)
	return e.Exit.ofErrors(), slices.Clone(e.Hint)
}

// UsageError marks an error as a mistake in the command line.
func UsageError(err error) error { return WithHint(err, Usage, hintUsage) }

const hintUsage = "run the command with --help to see an example"

func Usagef(format string, args ...any) error { return UsageError(fmt.Errorf(format, args...)) }

// InterruptedError is what is left of a command after Ctrl-C.
type InterruptedError struct{ Err error }

func (InterruptedError) Error() string { return "interrupted" }

func (i InterruptedError) Unwrap() error { return i.Err }

// HintNothing is what is said about errors that nothing else is known about.
const HintNothing = "nothing was saved; fix the cause and run the command again"

func Explain(err error) explained {
	e := withKept(err, explainCause(err))
	e.Hint = NamingJob(err, e.Hint)
	return e
}

func explainCause(err error) explained {
	var in InterruptedError
	if errors.As(err, &in) {
		var backup *backuprun.Interrupted
		if errors.As(err, &backup) {
			return interruptedBackup(backup)
		}
		if errors.Is(err, charters.ErrUnfinished) {
			return explained{Interrupted, "interrupted; the change is unfinished, and backups may be stopped", remedies()[charters.ErrUnfinished]}
		}
		var h remedy.Error
		if errors.As(in.Err, &h) {
			return explained{Interrupted, "interrupted", h.Plan()}
		}
		return explained{Interrupted, "interrupted", words("nothing was left in an inconsistent state; run the same command again")}
	}
	var h remedy.Error
	if errors.As(err, &h) {
		return explained{exitOf(h.Kind()), err.Error(), h.Plan()}
	}
	if errors.Is(err, linkguard.ErrForeignLink) {
		return explained{Failed, err.Error(), words("remove the link; or, if you trust where it leads, give the link itself to root with chown -h root LINK")}
	}
	if e, ok := explainNode(err); ok {
		return e
	}
	for _, c := range Causes() {
		if errors.Is(err, c.Err) {
			return explained{kindOf(c.Err), err.Error(), c.planFor(err)}
		}
	}
	if message, similar, ok := unknownCommand(err); ok {
		return explained{Usage, message, remedy.Planf("%srun %v for the list of commands", similar, remedy.Command{"help", "all"})}
	}
	if errors.As(err, new(ofNode)) {
		return explained{Failed, err.Error(), words(hintNothingNode)}
	}
	return explained{kindOf(err), err.Error(), remedy.Plan{{Kind: FixCause, Text: HintNothing}}}
}

// words returns a step that names no command.
func words(text string) remedy.Plan { return remedy.Plan{{Text: text}} }

// Unreadable makes a file that is missing, or may not be read, a mistake in the command line.
func Unreadable(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return UsageError(err)
	}
	return err
}
