package cli

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// Situation looks at the folders of the vault that was opened last, or else of the one that the command names.
func (a *App) Situation() situation.Store {
	if s := a.lastVault.Load(); s != nil {
		return situation.Of(s.Replica.Home.Dir, s.Replica.Charter()).Heard(s.Replica.Voters(), poll.Standing{})
	}
	h, err := Home()
	if err != nil {
		return situation.Store{}
	}
	return situation.OfProfile(h, a.VaultRef())
}

// FolderError is a failure that the folders of a lone owner's store explain.
type FolderError struct {
	text string
	err  error
}

func (e FolderError) Error() string { return e.text }
func (e FolderError) Unwrap() error { return e.err }

// LacksNodes reports whether a command has reached too few nodes. Its exit code may name a full disk as the cause.
func LacksNodes(err error) bool {
	if explained, ok := errors.AsType[FolderError](err); ok && exit.Explain(err).Exit == exit.Full {
		err = explained.err
	}
	return err != nil && exit.Explain(err).Exit == exit.Network
}

// ofNodes are the failures whose texts speak of nodes, operators or shards.
func ofNodes() []error {
	return []error{
		poll.ErrNetwork, poll.ErrNoQuorum, poll.ErrTooFewNodes, poll.ErrUnsure, p2p.ErrUnreachable,
		object.ErrTooFewHolders, object.ErrFull, object.ErrOutOfReach, object.ErrUnknownChunk,
	}
}

// inOwnWords gives a command's failure to inFolders, unless the command deals with other machines or knows better.
func (a *App) inOwnWords(c *cobra.Command, err error) error {
	if errors.Is(err, ledger.ErrClockDoubt) && a.UsesStore() && !IsUnder(c, "offsite") {
		if plan := a.Situation().MendClock(); plan != nil {
			return exit.WithRemedy(err, exit.Explain(err).Exit, plan...)
		}
	}
	seeksVault := IsUnder(c, "recover") && !exit.PlanOf(err).Has(exit.NodesReturn)
	if !isShortage(err) || seeksVault || IsUnder(c, "store", "network", "node", "setup", "vault join", "vault move", "guardian", "demo", "testnet") {
		return err
	}
	if reworded := behindCopy(c.Context(), a, err); reworded != nil {
		return reworded
	}
	s := a.lastVault.Load()
	if s != nil {
		if w, _ := a.WaysOnFor(s); w.ordered != nil {
			cause := prose.TermsError{Network: "the seats on a new disk have no votes yet", Disks: "the replacement of a disk is not finished"}
			return exit.WithRemedy(StuckError{FolderError{cause.Network, errors.Join(err, cause)}, w}, exit.Explain(err).Exit, w.Plan()...)
		}
	}
	err = a.withUnmounter(inFolders(a.Situation(), s != nil && someAreSilent(s), err))
	if s == nil || !errors.As(err, new(FolderError)) {
		return err
	}
	err = a.withLeftovers(c.Context(), s, err)
	if w, stuck := a.WaysOnFor(s); stuck {
		return StuckError{err, w}
	}
	return err
}

func someAreSilent(s *vault.Session) bool {
	return poll.Succeeded(s.Replica.Heard()) < len(s.Replica.Heard())
}

func isShortage(err error) bool {
	kinds := []exit.Kind{exit.Network, exit.OutOfReach, exit.Below, exit.Full}
	return slices.Contains(kinds, exit.Explain(err).Exit) && !errors.As(err, new(FolderError))
}

// inFolders rewords a failure for lack of nodes or of room, if the vault has only this machine's store. Silent says that
// some seat has not answered. The exit code stays, unless only a full disk keeps the seats from answering, or a broken
// one has passed for full.
//
// A lone owner's errors name the folder that is at fault, and the step that helps in its state.
func inFolders(store situation.Store, silent bool, err error) error {
	if !store.Alone && !store.Elsewhere || !isShortage(err) {
		return err
	}
	e, chosen := exit.Explain(err), errors.As(err, new(exit.Hinted))
	isFull := errors.Is(err, object.ErrFull) || errors.Is(err, holders.ErrNoRoom)
	own := exit.PlanOf(err)
	isOfVault := !chosen || own.Has(exit.NodesReturn) || isCausedByNodes(err)
	cannotWork := store.IsExhausted() && e.Exit == exit.Network
	var cause string
	var next remedy.Plan
	blamesRoom := isFull || errors.Is(err, table.ErrFull)
	switch {
	case blamesRoom && store.HasBrokenDisk() && e.Exit != exit.Below:
		return exit.WithRemedy(FolderError{store.Cause(), err}, exit.Network, store.Next()...)
	case errors.Is(err, table.ErrFull): // a quota may be the cause, so its text stays
		return exit.WithRemedy(err, e.Exit, store.MakeRoom()...)
	case !isOfVault:
		return err
	case e.Exit == exit.Full && (chosen || !isFull): // the verb has named the space, or a quota is used up
		return err
	case store.Elsewhere && isFull:
		cause, next = store.Full(), store.MakeRoom()
	case store.Elsewhere && !silent && !errors.Is(err, poll.ErrNetwork):
		return err
	case store.Elsewhere, store.HasFault(), cannotWork, silent && !isFull, errors.As(err, new(*denial.Error)) && !isFull:
		cause, next = store.Unreachable(err)
	case isFull, e.Exit == exit.Below && store.IsExhausted():
		cause, next = store.Full(), store.MakeRoom()
	case e.Exit == exit.Below:
		cause, next = "the store has yet to rebuild it", store.Plan(status.Step{Kind: status.StepWait})
	default:
		return err
	}
	hasOwnStep := chosen || errors.Is(err, charters.ErrUnfinished)
	if hasOwnStep && len(own) > 0 && !own.Has(exit.NodesReturn) {
		own = own.Ordered()
		own[0] = own[0].After("then: ")
		next = append(next, own...)
	}
	if e.Exit == exit.Below {
		return exit.WithRemedy(FolderError{"the data is stored, but spare data is missing: " + cause, err}, e.Exit, next...)
	}
	if !cannotWork { // a seat that cannot write tells only of an internal error
		cause = withCause(err, cause)
	}
	if e.Exit == exit.Network && next.Has(situation.FreeDisk) && !store.HasFaultBesidesRoom() {
		e.Exit = exit.Full
	}
	return exit.WithRemedy(FolderError{cause, err}, e.Exit, next...)
}

// isCausedByNodes tells a failure of the vault's nodes from that of another machine, such as a friend's.
func isCausedByNodes(err error) bool {
	ofVotesOrRoom := []error{replica.ErrVotesLost, ledger.ErrFrozen, holders.ErrCertificates, holders.ErrNoRoom}
	return isAny(err, append(ofNodes(), ofVotesOrRoom...)...) || denial.In(err) || errors.As(err, new(exit.NodesError))
}

func isAny(err error, kinds ...error) bool {
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
}

// withCause keeps what an error says of the command's own work, and puts a cause in the place of what it says of nodes.
func withCause(err error, cause string) string {
	text := err.Error()
	end := len(text)
	for _, kind := range ofNodes() {
		if at := strings.Index(text, kind.Error()); at >= 0 && errors.Is(err, kind) {
			end = min(end, at)
		}
	}
	switch {
	case situation.SpeaksOfNetwork(text[:end]):
		return cause
	case end < len(text):
		return text[:end] + cause
	}
	return text + ": " + cause
}

// withoutNodes rewords a warning that quotes a failure which a folder of a lone owner explains.
func (a *App) withoutNodes(text string, err error) string {
	quoted := err.Error()
	at := slices.IndexFunc(ofNodes(), func(kind error) bool { return strings.Contains(quoted, kind.Error()) })
	if at < 0 {
		return text
	}
	store := a.Situation()
	if !store.Alone || !store.HasFault() {
		return text
	}
	own, _, _ := strings.Cut(quoted, ofNodes()[at].Error())
	if situation.SpeaksOfNetwork(own) {
		own = ""
	}
	return strings.Replace(text, quoted, own+store.Cause()+prose.Mark(strings.HasSuffix(own, "("), ")"), 1)
}

func wayByNewDisk(store situation.Store) messages.Way {
	w := messages.Way{Name: "new_disk", Text: "A disk that is mounted again is picked up by itself. A dead one can be replaced while two other seats are left."}
	for _, command := range store.WayOut() {
		w.Steps = append(w.Steps, messages.WayStep{Command: command})
	}
	return w
}

// behindCopy rewords the failure of a store that was set back; it returns nil for any other. It asks the seats again,
// since they may have learnt of their lost votes only during this command.
func behindCopy(ctx context.Context, a *App, err error) error {
	name, isRefused := a.VaultRef(), denial.In(err)
	if s := a.lastVault.Load(); s != nil {
		name, isRefused = s.Replica.Name(), isRefused || denial.In(s.Replica.Doubt())
	}
	h, noHome := Home()
	if !isRefused || noHome != nil {
		return nil
	}
	store := a.Situation()
	if len(store.Folders) == 0 || store.HasFault() || store.Healing() == nil {
		return nil
	}
	name, _ = h.Find(name) // the situation has found it
	ctx, cancel := context.WithTimeout(ctx, measureLimit)
	defer cancel()
	s, unheard := vault.Open(ctx, h, name, local.Options{Now: a.Options().Now})
	if unheard == nil {
		defer s.Close()
		var standing poll.Standing
		standing, unheard = s.Replica.Sync(ctx)
		store = store.Heard(s.Replica.Voters(), standing)
	}
	cause, plan := store.Unreachable(unheard) // once the last seat refuses, only the error tells
	if !plan.Has(situation.FillFromCopy) {
		return nil
	}
	return exit.WithRemedy(FolderError{cause, err}, exit.Explain(err).Exit, plan...)
}
