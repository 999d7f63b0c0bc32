package move

import (
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// This file holds which records of the old vault a move has seen, so that a friend's copy with others is not deleted.

func (n Note) source(h local.Home) oldvault.Source {
	s := oldvault.Source{Vault: n.Old, Whole: n.leftNothing(), HasSeen: oldvault.Seen(h, n.New)}
	if n.Carried == nil && oldvault.LacksSeen(h, n.New) { // an older program has made the move
		s.HasSeen = func(ident.CID) bool { return true }
	}
	return s
}

// noteSeen follows noteCarried. Only a pass that has carried everything may replace the list.
func (p *pass) noteSeen() error {
	if !p.Carried.Whole {
		return nil
	}
	if err := oldvault.NoteSeen(p.Home, p.New, append(p.from.records(), p.answered()...)); err != nil {
		return fmt.Errorf("note what the move has carried: %w", err)
	}
	return nil
}

// records returns the entries of the branches that are carried, and the releases that were undone.
func (s *source) records() (all []ident.CID) {
	for _, lane := range s.Replica.History.Lanes {
		for _, l := range lane {
			all = append(all, l.CID)
		}
	}
	for _, i := range s.kept {
		for _, e := range s.Fork.All[i].Own {
			all = append(all, e.CID())
		}
	}
	for id, r := range s.Replica.Releases.Certs {
		if r.TakenBack() {
			all = append(all, id)
		}
	}
	return all
}

// answered returns the entries of branches that the owner has kept or rejected earlier. A copy goes on listing them.
func (m *Move) answered() []ident.CID {
	profile, err := m.Home.Load(m.Name)
	if err != nil { // a move from a copy needs none
		return nil
	}
	all, _ := destination.Open(m.Home, profile).Answered() // without them, the copy stays
	return slices.Collect(maps.Keys(all))
}
