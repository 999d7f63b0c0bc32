package health

import (
	"slices"
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/format/prose"
	"holdfast/internal/format/seats"
	"holdfast/internal/system/shell"
	"holdfast/internal/vault/oldvault"
	"holdfast/vault"
)

// Moves is what moves have left on this machine.
type Moves struct {
	Old    []string // the names of the vaults that this one has replaced, and that are not ended
	Folder string   // of this vault on this machine, if it is an old vault itself

	Filling string // the name of the new vault of an unfinished move out of this one

	// These are of an old vault, and are both false if its move has not noted what it carried.
	Spare  bool // nothing exists only in it
	Needed bool // it must not be given up

	Carried oldvault.Carried
}

func movesOf(s *vault.Session) Moves {
	if oldvault.Is(s.Home, s.Name()) {
		return movesOfOld(s)
	}
	unfinished, _ := oldvault.Unfinished(s.Home, s.Vault())
	return Moves{Filling: unfinished.NewName, Old: slices.DeleteFunc(oldvault.Of(s.Home, Profiles(s.Home, s.Vault())...), func(name string) bool {
		p, _ := s.Home.Load(name)
		old, err := p.FirstCharter()
		storeIsGivenUp := seats.IsNetwork(old.Network) && old.Network != s.Charter().Network
		return err != nil || storeIsGivenUp
	})}
}

// movesOfOld leaves it to the owner to delete what he has chosen to leave behind, where a quorum lets him.
func movesOfOld(s *vault.Session) Moves {
	found := Moves{Folder: s.Home.VaultDir(s.Name())}
	if m, _ := oldvault.Finished(s.Home, s.Vault()); m.Carried != nil {
		found.Carried = *m.Carried
		found.Spare = m.IsSpare(s.Home, oldvault.Entries(s.Replica))
		mayDelete := s.Voters().Accept() && !m.Carried.NoRoom
		found.Needed = !found.Spare && !mayDelete
	}
	return found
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

// endingText lists the steps that end an old vault. Its owner may have no way to replace a member, so that one
// leaves without the vault.
func (f Facts) endingText() string {
	if f.Moves.Needed {
		return "keep the old kit and this vault" + prose.Mark(!f.Store.Alone, ", and let no operator evict it") + ", because it may have data that the new one lacks; " +
			"holdfast vault move --late carries that" + f.Moves.Carried.LateExcept() + "; holdfast offsite add DIR --vault " + f.Name + " copies all of it"
	}
	folder := shell.Quote(f.Moves.Folder)
	var leaving []string
	if !f.Store.Alone {
		leaving = []string{"a friend who leaves need not wait for it: holdfast node leave --without " + f.Vault.String()}
	}
	if !f.Status.Voters.Accept() {
		if f.Moves.Spare && !f.Store.Alone {
			leaving = append(leaving, oldvault.Eviction(f.Vault).String())
		}
		return strings.Join(slices.Concat([]string{"nothing can be deleted from it without a quorum"}, leaving,
			[]string{"if the quorum is lost for good, and the new vault is safe, remove the folder " + folder}), "; ")
	}
	when, erase := "--apply", "holdfast bucket forget --erase --apply"
	if f.Store.Alone && len(f.Charter.Guardians) == 0 {
		when, erase = "--now", "holdfast bucket forget --erase --now"
	}
	flags := " --phrase-file OLD-KIT --vault " + f.Name
	steps := []string{"once the new vault is safe, delete all snapshots of this one: holdfast forget SNAP " + when + flags}
	if f.Status.Buckets != nil {
		steps = append(steps, "empty its buckets, and then delete their past: "+erase+flags)
	}
	steps = append(steps, leaving...)
	return strings.Join(append(steps, "keep the old kit until all is deleted and the new vault's off-site copies are complete, and then remove the folder "+folder), "; ")
}
