package health

import (
	"slices"
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/ledger"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/placement/holdings"
	"holdfast/vault"
	"holdfast/vault/oldvault"
)

// Moves is what moves have left on this machine.
type Moves struct {
	Old    []string // the names of the vaults that this one has replaced, and that are not ended
	Folder string   // of this vault on this machine, if it is an old vault itself

	Filling string // the name of the new vault of an unfinished move out of this one

	// These are of an old vault.
	Spare bool         // the new vault has everything
	Gap   oldvault.Gap // why it has not

	CopyHelps bool           // this machine sees all of the vault, so a copy can have all of it
	InCopy    *holdings.Copy // one that has, and that survives the loss of this machine; nil for none
}

// movesOf follows CountCopies.
func (f Facts) movesOf(s *vault.Session) Moves {
	if oldvault.Is(s.Replica.Home, s.Replica.Name()) {
		return f.movesOfOld(s)
	}
	unfinished, _ := oldvault.Unfinished(s.Replica.Home, s.Replica.Vault())
	return Moves{Filling: unfinished.NewName, Old: oldvault.Replaced(s.Replica)}
}

func (f Facts) movesOfOld(s *vault.Session) Moves {
	gap, isOpen := oldvault.GapOf(s.Replica.Home, s.Replica.Vault(), oldvault.WritesOf(s.Replica))
	found := Moves{Folder: s.Replica.Home.VaultDir(s.Replica.Name()), Spare: !isOpen, Gap: gap}
	found.CopyHelps = !gap.Unproven && f.Standing.Freshness == ledger.FreshProven
	if found.CopyHelps {
		found.InCopy = survivingCopy(s, f.Copies)
	}
	return found
}

// survivingCopy returns the best copy that has all of a vault, and survives the loss of this machine; nil for none.
func survivingCopy(s *vault.Session, all []holdings.Copy) *holdings.Copy {
	ending := map[string]bool{} // a friend has given notice
	eachDestination(s, func(_ offsite.Config, r destination.Record) { ending[r.ID] = !r.Ends.IsZero() })
	current := slices.DeleteFunc(slices.Clone(all), func(c holdings.Copy) bool { return c.Behind || c.Uncommitted || ending[c.ID] })
	if best, survives := holdings.Survivor(current); survives {
		return &best
	}
	return nil
}

func (f Facts) ofMoves() (all []concern.Concern) {
	if f.Moves.Filling != "" {
		c := note(MoveUnfinished, "a move is unfinished; while this vault takes no backups, jobs write to "+f.Moves.Filling+", so a recovery needs both kits",
			"finish it, unless it is running: "+HintMove)
		c.Key = f.Moves.Filling
		all = append(all, c)
	}
	for _, name := range f.Moves.Old {
		c := note(OldVault, "the old vault "+name+" still takes space, here or at friends, until you end it",
			"holdfast status --vault "+name+" says how")
		if i := slices.IndexFunc(f.Behind, func(b Behind) bool { return b.Name == name }); i >= 0 {
			c.Subject, c.Next = f.Behind[i].noteText(), "keep the old kit; "+c.Next+" to go on"
		}
		c.Key = name
		all = append(all, c)
	}
	if f.Moves.Folder == "" {
		return all
	}
	c := note(MovedOut, "a move has replaced this vault, which still takes space", f.endingText())
	c.Key = f.Moves.Folder
	return append(all, c)
}

// endingText is the only place where status names a step that gives an old vault up.
//
// SPEC: No step that gives up the old vault is named until everything is read back from the new vault, or is in a copy
// that survives the loss of this machine.
func (f Facts) endingText() string {
	switch {
	case f.Moves.Spare:
		return f.stepsOfSpare()
	case f.Moves.InCopy != nil:
		return f.stepsBesideCopy(*f.Moves.InCopy)
	}
	steps := []string{"keep the old kit and this vault" + prose.Mark(!f.Store.Alone, ", and let no operator evict it") + ", because " + f.Moves.Gap.Why}
	steps = append(steps, f.lateStep()...)
	if f.Moves.CopyHelps {
		steps = append(steps, "a current copy that survives the loss of this machine can take its place: holdfast offsite add BUCKET-OR-DISK --vault "+f.Name,
			"a disk counts once holdfast offsite run --vault "+f.Name+" has found it unplugged")
	}
	return strings.Join(steps, "; ")
}

func (f Facts) lateStep() (steps []string) {
	for _, r := range carryLate(f.Moves.Gap) {
		steps = append(steps, r.String())
	}
	return steps
}

// carryLate is empty if a further pass of the move cannot close a gap.
func carryLate(gap oldvault.Gap) remedy.Plan {
	if gap.Late == "" {
		return nil
	}
	return remedy.Plan{{Text: gap.Late, Command: remedy.Command{"vault", "move", "--late"}}}
}

// stepsBesideCopy names no deletion, which the copy would follow, and keeps the folder, from which runs reach the copy.
func (f Facts) stepsBesideCopy(c holdings.Copy) string {
	steps := []string{"keep the old kit, which opens the copy at " + c.Place() + ", because this vault has data that is not known to be in the new one"}
	steps = append(steps, f.lateStep()...)
	steps = append(steps, "delete no snapshot of this vault, since the copy would follow",
		"keep this vault on this machine, so that holdfast offsite run --vault "+f.Name+" can check the copy and renew any locks")
	if !f.Store.Alone {
		steps = append(steps, "once the nodes have given this vault up, nothing can mend the copy", f.leavingStep(), oldvault.Eviction(f.Vault).String())
	}
	return strings.Join(steps, "; ")
}

// leavingStep is for an owner who may have no way to replace a member, so that one leaves without the vault.
func (f Facts) leavingStep() string {
	return "a friend who leaves need not wait for it: holdfast node leave --without " + f.Vault.String()
}

// stepsOfSpare lists the steps that end an old vault of which the new one has everything.
func (f Facts) stepsOfSpare() string {
	folder := shell.Quote(f.Moves.Folder)
	var leaving []string
	if !f.Store.Alone {
		leaving = []string{f.leavingStep()}
	}
	if !f.Status.Voters.Accept() {
		if !f.Store.Alone {
			leaving = append(leaving, oldvault.Eviction(f.Vault).String())
		}
		return strings.Join(slices.Concat([]string{"nothing can be deleted from it without a quorum"}, leaving,
			[]string{"if the quorum is lost for good, and the new vault passes status --exit-code, remove the folder " + folder}), "; ")
	}
	when, erase := "--apply", "holdfast bucket forget --erase --apply"
	if f.Store.Alone && len(f.Charter.Guardians) == 0 {
		when, erase = "--now", "holdfast bucket forget --erase --now"
	}
	flags := " --phrase-file OLD-KIT --vault " + f.Name
	steps := []string{"once the new vault passes status --exit-code and its kit is off this machine, delete all snapshots of this one: holdfast forget SNAP " + when + flags}
	if f.Status.Buckets != nil {
		steps = append(steps, "empty its buckets, and then delete their past: "+erase+flags,
			"write these steps down first, because status withholds them after any change to the buckets")
	}
	steps = append(steps, leaving...)
	steps = append(steps, "keep the old kit until all is deleted, also in this vault's off-site copies",
		"once this vault is empty and the new vault's off-site copies are complete, remove the folder "+folder)
	return strings.Join(steps, "; ")
}
