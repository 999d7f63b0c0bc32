package diagnosis

import (
	"context"
	"errors"
	"slices"

	"holdfast/app/messages"
	"holdfast/bucket/table"
	"holdfast/health/situation"
	"holdfast/internal/errkind"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/object"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

// Situation looks at the folders of the vault that was opened last, or else of the one that the command names.
func (r Request) Situation() situation.Store {
	if s := r.Session; s != nil {
		return situation.Of(s.Replica.Home.Dir, s.Replica.Charter()).Heard(s.Replica.Voters(), poll.Standing{})
	}
	if r.Home.Dir == "" {
		return situation.Store{}
	}
	return situation.OfProfile(r.Home, r.Vault)
}

// LacksNodes reports whether a command has reached too few nodes. Its exit code may name a full disk as the cause.
func (r Request) LacksNodes(err error) bool {
	if explained, ok := errors.AsType[FolderError](err); ok && r.kindOf(err) == errkind.Full {
		err = explained.err
	}
	return err != nil && r.kindOf(err) == errkind.Network
}

// ofNodes are the failures whose texts speak of nodes, operators or shards.
func ofNodes() []error {
	return []error{
		poll.ErrNetwork, poll.ErrNoQuorum, poll.ErrTooFewNodes, poll.ErrUnsure, p2p.ErrUnreachable,
		object.ErrTooFewHolders, object.ErrFull, object.ErrOutOfReach, object.ErrUnknownChunk,
	}
}

// inOwnWords gives a command's failure to inFolders, unless the command deals with other machines or knows better.
func (r Request) inOwnWords(ctx context.Context, err error) error {
	if errors.Is(err, ledger.ErrClockDoubt) && r.UsesStore() && !r.Command.isUnder("offsite") {
		if plan := r.Situation().MendClock(); plan != nil {
			return remedy.Fail(err, r.kindOf(err), plan...)
		}
	}
	seeksVault := r.Command.isUnder("recover") && !r.planOf(err).Has(situation.NodesReturn)
	if !r.isShortage(err) || seeksVault || r.Command.isUnder("store", "network", "node", "setup", "vault join", "vault move", "guardian", "demo", "testnet") {
		return err
	}
	if reworded := r.behindCopy(ctx, err); reworded != nil {
		return reworded
	}
	s := r.Session
	if s != nil {
		if w, _ := WaysOnFor(s); w.ordered != nil {
			cause := errors.New("the replacement of a disk is not finished")
			return remedy.Fail(StuckError{FolderError{cause.Error(), errors.Join(err, cause)}, w}, r.kindOf(err), w.Plan()...)
		}
	}
	err = r.withUnmounter(r.inFolders(r.Situation(), s != nil && someAreSilent(s), err))
	if s == nil || !errors.As(err, new(FolderError)) {
		return err
	}
	err = r.withLeftovers(ctx, s, err)
	if w, stuck := WaysOnFor(s); stuck {
		return StuckError{err, w}
	}
	return err
}

func someAreSilent(s *vault.Session) bool {
	return poll.Succeeded(s.Replica.Heard()) < len(s.Replica.Heard())
}

func (r Request) isShortage(err error) bool {
	kinds := []errkind.Kind{errkind.Network, errkind.OutOfReach, errkind.LowMargin, errkind.Full}
	return slices.Contains(kinds, r.kindOf(err)) && !errors.As(err, new(FolderError))
}

// inFolders rewords a failure for lack of nodes or of room, if the vault has only this machine's store. Silent says that
// some seat has not answered. The exit code stays, unless only a full disk keeps the seats from answering, or a broken
// one has passed for full.
//
// A lone owner's errors name the folder that is at fault, and the step that helps in its state.
func (r Request) inFolders(store situation.Store, silent bool, err error) error {
	isOwn := store.Alone || store.Elsewhere
	if !isOwn || !r.isShortage(err) {
		return err
	}
	kind, chosen := r.kindOf(err), hasChosenSteps(err)
	isFull := errors.Is(err, object.ErrFull) || errors.Is(err, holders.ErrNoRoom)
	own := r.planOf(err)
	isOfVault := !chosen || own.Has(situation.NodesReturn) || isCausedByNodes(err)
	cannotWork := store.IsExhausted() && kind == errkind.Network
	var cause string
	var next remedy.Plan
	blamesRoom := isFull || errors.Is(err, table.ErrFull)
	isExplained := chosen || !isFull // the verb has named the space, or a quota is used up
	switch {
	case blamesRoom && store.HasBrokenDisk() && kind != errkind.LowMargin:
		return remedy.Fail(FolderError{store.Cause(), err}, errkind.Network, store.Next()...)
	case errors.Is(err, table.ErrFull): // a quota may be the cause, so its text stays
		return remedy.Fail(err, kind, store.MakeRoom()...)
	case !isOfVault:
		return err
	case kind == errkind.Full && isExplained:
		return err
	case store.Elsewhere && isFull:
		cause, next = store.Full(), store.MakeRoom()
	case store.Elsewhere && !silent && !errors.Is(err, poll.ErrNetwork):
		return err
	case store.Elsewhere, store.HasFault(), cannotWork, silent && !isFull, errors.As(err, new(*denial.Error)) && !isFull:
		cause, next = store.Unreachable(err)
	case isFull, kind == errkind.LowMargin && store.IsExhausted():
		cause, next = store.Full(), store.MakeRoom()
	case kind == errkind.LowMargin:
		cause, next = "the store has yet to rebuild it", store.Plan(status.Step{Kind: status.StepWait})
	default:
		return err
	}
	hasOwnStep := chosen || errors.Is(err, charters.ErrUnfinished)
	if hasOwnStep && len(own) > 0 && !own.Has(situation.NodesReturn) {
		own = own.Ordered()
		own[0] = own[0].After("then: ")
		next = append(next, own...)
	}
	if kind == errkind.LowMargin {
		return remedy.Fail(FolderError{"the data is stored, but spare data is missing: " + cause, err}, kind, next...)
	}
	explained := explainedBy(cause, err)
	if cannotWork { // a seat that cannot write tells only of an internal error
		explained.text = cause
	}
	if kind == errkind.Network && next.Has(situation.FreeDisk) && !store.HasFaultBesidesRoom() {
		kind = errkind.Full
	}
	return remedy.Fail(explained, kind, next...)
}

// isCausedByNodes tells a failure of the vault's nodes from that of another machine, such as a friend's.
func isCausedByNodes(err error) bool {
	ofVotesOrRoom := []error{replica.ErrVotesLost, ledger.ErrFrozen, holders.ErrCertificates, holders.ErrNoRoom}
	return isAny(err, append(ofNodes(), ofVotesOrRoom...)...) || denial.In(err) || errors.As(err, new(NodesError))
}

func isAny(err error, kinds ...error) bool {
	return slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) })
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
func (r Request) behindCopy(ctx context.Context, err error) error {
	name, isRefused := r.Vault, denial.In(err)
	if s := r.Session; s != nil {
		name, isRefused = s.Replica.Name(), isRefused || denial.In(s.Replica.Doubt())
	}
	if !isRefused || r.Home.Dir == "" {
		return nil
	}
	store := r.Situation()
	if len(store.Folders) == 0 || store.HasFault() || store.Healing() == nil {
		return nil
	}
	name, _ = r.Home.Find(name) // the situation has found it
	ctx, cancel := context.WithTimeout(ctx, measureLimit)
	defer cancel()
	s, unheard := vault.Open(ctx, r.Home, name, local.Options{Now: r.Now})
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
	return remedy.Fail(FolderError{cause, err}, r.kindOf(err), plan...)
}

// UsesStore reports whether the vault that was opened last has a seat in one person's store.
func (r Request) UsesStore() bool {
	s := r.Session
	return s != nil && slices.ContainsFunc(s.Replica.Charter().Members, func(m ledger.Member) bool {
		_, own := seats.ParseZone(m.Zone)
		return own
	})
}

// NeedsNoWait reports whether a vault is its owner's alone, as far as its charter shows. The seats decide by their keys.
func NeedsNoWait(s *vault.Session) bool {
	return needsNoWait(situation.Of(s.Replica.Home.Dir, s.Replica.Charter()), s.Replica.Charter())
}

func needsNoWait(store situation.Store, ch ledger.Charter) bool {
	return store.Alone && len(ch.Guardians) == 0 && ch.Operators() == len(ch.Members)
}

// InFolders returns an error that a warning quotes, with the fault of a lone owner's folder in the place of its words
// about nodes. It returns any other error as it is.
func (r Request) InFolders(err error) error {
	if !isAny(err, ofNodes()...) {
		return err
	}
	if store := r.Situation(); store.Alone && store.HasFault() {
		return explainedBy(store.Cause(), err)
	}
	return err
}
