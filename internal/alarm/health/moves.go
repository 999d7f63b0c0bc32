package health

import (
	"slices"
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/format/seats"
	"holdfast/internal/system/shell"
	"holdfast/internal/vault/oldvault"
	"holdfast/vault"
)

// Moves is what moves have left on this machine.
type Moves struct {
	Old    []string // the names of the vaults that this one has replaced, and that are not ended
	Folder string   // of this vault on this machine, if it is an old vault itself
}

func movesOf(s *vault.Session) Moves {
	if oldvault.Is(s.Home, s.Name()) {
		return Moves{Folder: s.Home.VaultDir(s.Name())}
	}
	return Moves{Old: slices.DeleteFunc(oldvault.Of(s.Home, Profiles(s.Home, s.Vault())...), func(name string) bool {
		p, _ := s.Home.Load(name)
		old, err := p.FirstCharter()
		storeIsGivenUp := seats.IsNetwork(old.Network) && old.Network != s.Charter().Network
		return err != nil || storeIsGivenUp
	})}
}

func (f Facts) ofMoves() (all []concern.Concern) {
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
	folder := shell.Quote(f.Moves.Folder)
	var leaving []string
	if !f.Store.Alone {
		leaving = []string{"a friend who leaves need not wait for it: holdfast node leave --without " + f.Vault.String()}
	}
	if !f.Status.Voters.Accept() {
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
