package health

import (
	"slices"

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
			remedy.Stepf("finish it, unless it is running: %v", HintMove()))
		c.Key = f.Moves.Filling
		all = append(all, c)
	}
	for _, name := range f.Moves.Old {
		c := note(OldVault, "the old vault "+name+" still takes space, here or at friends, until you end it",
			remedy.Stepf("%v says how", remedy.Command{"status", "--vault", name}))
		if i := slices.IndexFunc(f.Behind, func(b Behind) bool { return b.Name == name }); i >= 0 {
			c.Subject = f.Behind[i].noteText()
			c = c.With(remedy.Stepf("keep the old kit; %v to go on", c.Plan()))
		}
		c.Key = name
		all = append(all, c)
	}
	if f.Moves.Folder == "" {
		return all
	}
	c := note(MovedOut, "a move has replaced this vault, which still takes space", remedy.Stepf("%v", f.endingSteps()))
	c.Key = f.Moves.Folder
	return append(all, c)
}

// endingSteps is the only place where status names a step that gives an old vault up.
//
// SPEC: No step that gives up the old vault is named until everything is read back from the new vault, or is in a copy
// that survives the loss of this machine.
func (f Facts) endingSteps() remedy.Plan {
	switch {
	case f.Moves.Spare:
		return f.stepsOfSpare()
	case f.Moves.InCopy != nil:
		return f.stepsBesideCopy(*f.Moves.InCopy)
	}
	steps := remedy.Planf("keep the old kit and this vault%s, because %s", prose.Mark(!f.Store.Alone, ", and let no operator evict it"), f.Moves.Gap.Why)
	steps = append(steps, carryLate(f.Moves.Gap)...)
	if !f.Moves.CopyHelps {
		return steps
	}
	return append(steps,
		remedy.Stepf("a current copy that survives the loss of this machine can take its place: %v", HintOffsite().With("--vault", f.Name)),
		remedy.Stepf("a disk counts once %v has found it unplugged", hintCopyNow().With("--vault", f.Name)))
}

// carryLate is empty if a further pass of the move cannot close a gap.
func carryLate(gap oldvault.Gap) remedy.Plan {
	if gap.Late == "" {
		return nil
	}
	return remedy.Plan{{Text: gap.Late, Command: remedy.Command{"vault", "move", "--late"}}}
}

// stepsBesideCopy names no deletion, which the copy would follow, and keeps the folder, from which runs reach the copy.
func (f Facts) stepsBesideCopy(c holdings.Copy) remedy.Plan {
	steps := remedy.Planf("keep the old kit, which opens the copy at %s, because this vault has data that is not known to be in the new one", c.Place())
	steps = append(steps, carryLate(f.Moves.Gap)...)
	steps = append(steps, remedy.Stepf("delete no snapshot of this vault, since the copy would follow"),
		remedy.Stepf("keep this vault on this machine, so that %v can check the copy and renew any locks", hintCopyNow().With("--vault", f.Name)))
	if f.Store.Alone {
		return steps
	}
	return append(steps, remedy.Stepf("once the nodes have given this vault up, nothing can repair the copy; %v; %v", f.leavingStep(), oldvault.Eviction(f.Vault)))
}

// leavingStep is for an owner who may have no way to replace a member, so that one leaves without the vault.
func (f Facts) leavingStep() remedy.Remedy {
	return remedy.Stepf("a friend who leaves need not wait for it: %v", remedy.Command{"node", "leave", "--without", f.Vault.String()})
}

// stepsOfSpare lists the steps that end an old vault of which the new one has everything.
func (f Facts) stepsOfSpare() remedy.Plan {
	folder, leaving := shell.Quote(f.Moves.Folder), f.leavingStep().OnlyIf(!f.Store.Alone)
	if !f.Status.Voters.Accept() {
		return remedy.Plan{
			{Text: "nothing can be deleted from it without a quorum"}, leaving, oldvault.Eviction(f.Vault).OnlyIf(!f.Store.Alone),
			remedy.Stepf("remove the folder %s", folder).When("if the quorum is lost for good, and the new vault passes status --exit-code"),
		}
	}
	flags := []string{"--apply", "--phrase-file", "OLD-KIT", "--vault", f.Name}
	if f.Store.Alone && len(f.Charter.Guardians) == 0 {
		flags[0] = "--now"
	}
	steps := remedy.Planf("once the new vault passes status --exit-code and its kit is off this machine, delete all snapshots of this one: %v",
		remedy.Command{"forget", "SNAP"}.With(flags...))
	if f.Status.Buckets != nil {
		steps = append(steps, remedy.Stepf("empty its buckets, and then delete their past: %v", remedy.Command{"bucket", "forget", "--erase"}.With(flags...)),
			remedy.Stepf("write these steps down first, because status withholds them after any change to the buckets"))
	}
	return append(steps, leaving, remedy.Stepf("keep the old kit until all is deleted, also in this vault's off-site copies"),
		remedy.Stepf("once this vault is empty and the new vault's off-site copies are complete, remove the folder %s", folder))
}
