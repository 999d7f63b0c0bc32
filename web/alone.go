package web

import (
	"html/template"
	"maps"
	"net/http"
	"slices"
	"strings"

	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/vault/follow"
	"holdfast/web/overview"
)

// This file holds the rule that a person without a network reads of disks, and not of operators.

// ownPrefix begins the key of a sentence that takes the place of another for such a person.
const ownPrefix = "own_"

// inOwnWords returns a voice in which the sentences about disks have replaced the others. No page of v may have been rendered.
func (v *voice) inOwnWords(root string) (*voice, error) {
	own := &voice{File: v.File, pages: map[string]*template.Template{}}
	own.Text = maps.Clone(v.Text)
	for key := range v.Text {
		plain, _, _ := strings.Cut(key, "/")
		if text, replaced := v.Text[ownPrefix+plain]; replaced {
			own.Text[key] = text
		}
	}
	for name, page := range v.pages {
		clone, err := page.Clone()
		if err != nil {
			return nil, err
		}
		own.pages[name] = clone.Funcs(own.funcs(root))
	}
	return own, nil
}

// hasOwnWordsFor reports whether a step about disks takes the place of a remedy for a network, and of its command.
func (v *voice) hasOwnWordsFor(r remedy.Remedy) bool {
	return v.alone == nil && v.Text[ownPrefix+"next_"+string(r.Kind)] != ""
}

// storeOf looks at the folders of a vault.
func (s *Server) storeOf(v *vaultState, f overview.Facts) situation.Store {
	store := s.askStore(v.name)
	if f.Places != nil && f.Places.Machines != 1 { // a seat has been handed over since the first charter
		store.Alone, store.Elsewhere = false, false
	}
	return store
}

// isAlone reports whether a vault is on the disks of one machine, and no operator has joined to take a part of it.
func (s *Server) isAlone(v *vaultState) bool {
	f := s.know(v).Facts
	store := s.storeOf(v, f)
	onOneMachine := store.Alone || store.Elsewhere
	hasCompany := slices.ContainsFunc(f.Due, func(d overview.Due) bool { return d.Kind == follow.Arrives || d.Kind == follow.HandsOver })
	return onOneMachine && !hasCompany
}

// isAboutOwnDisks reports whether a request is for a page of such a vault.
func (s *Server) isAboutOwnDisks(r *http.Request) bool {
	names, _ := s.names() // the first page says why
	name := r.PathValue("vault")
	inVault := strings.HasPrefix(r.URL.Path, s.root()+"/vault/") && slices.Contains(names, name)
	return inVault && s.isAlone(s.vault(name))
}

// nextForUnseen is the step for a part of the vault that could not be checked.
func nextForUnseen(store situation.Store) phrase {
	if store.Alone {
		return sayPlan(store.Next())
	}
	return say("next_unseen")
}
