package web

import (
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"holdfast/vault/status"
	"holdfast/vault/view/tree"
	"holdfast/web/overview"
)

const (
	checkEvery = 3 * time.Minute  // while a page is looked at
	retryEvery = 30 * time.Second // after a failure
	currentFor = 10 * time.Minute // older facts are shown as history only
)

// vaultState is what the server knows of one vault.
type vaultState struct {
	library
	name, url string
	recalled  func() (overview.Facts, bool)

	backingUp sync.Mutex // the page runs one job at a time

	facts   slot[overview.Facts]
	resting slot[[]overview.Concern] // what needs no disk
	loss    slot[overview.Loss]
	tree    slot[*tree.Tree]
	history slot[overview.History]
	deleted slot[overview.Deleted]
	stored  slot[overview.Stored]
	changes slot[overview.Changes]
}

func (s *Server) vaultURL(name string) string { return s.root() + "/vault/" + url.PathEscape(name) }

func (s *Server) vault(name string) *vaultState {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.vaults[name] == nil {
		l := s.open(name)
		s.vaults[name] = &vaultState{library: l, name: name, url: s.vaultURL(name), recalled: sync.OnceValues(l.Recall)}
	}
	return s.vaults[name]
}

// forgetVault drops all that is known under a name, which now means another vault.
func (s *Server) forgetVault(v *vaultState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if delete(s.vaults, v.name); v.tree.peek().Value != nil {
		v.tree.peek().Value.Close()
	}
}

// inVault gives a handler the vault that the path names.
func (s *Server) inVault(h func(http.ResponseWriter, *http.Request, *vaultState)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		names, err := s.names()
		if !slices.Contains(names, r.PathValue("vault")) {
			s.refuse(w, r, http.StatusNotFound, say("no_such_vault"), err)
			return
		}
		v := s.vault(r.PathValue("vault"))
		if r.Method == http.MethodPost && s.isStopped(v) {
			s.store.hold()
		}
		h(w, r, v)
	}
}

// knowledge is the last facts of a vault, and how far they can be trusted.
type knowledge struct {
	overview.Facts
	Have      bool
	Current   bool // this process has found them a moment ago, and has not failed since
	Outdated  bool // an action has ended since the work on them began
	IsResting bool // see restOf
	Busy      bool
	Err       error
}

// know returns the last facts at once, and has them renewed if they are old.
func (s *Server) know(v *vaultState) knowledge {
	a := v.facts.peek()
	if _, isResting := s.restOf(v); isResting {
		v.facts.expire() // so that it is asked as soon as the disk is back
		return knowledge{Facts: a.Value, Have: a.Have, IsResting: true}
	}
	if s.store.lent.Load() == 0 {
		q := question[overview.Facts]{every: renewal(a.Err), work: v.Gather}
		if a.Err == nil && a.Value.Verdict == status.VerdictEmpty { // its check is cheap, and its first backup is awaited
			q.every = freshFor
		}
		a = v.facts.ask(s, q, 0)
	}
	k := knowledge{Facts: a.Value, Have: a.Have, Outdated: a.Outdated, Busy: a.Busy, Err: a.Err}
	a.At = k.At // when the holders have answered
	k.Current = a.isCurrent(s.now())
	if !a.Have {
		k.Facts, k.Have = v.recalled()
	}
	return k
}

func renewal(failed error) time.Duration {
	if failed != nil {
		return retryEvery
	}
	return checkEvery
}

// changed has everything asked again.
func (v *vaultState) changed() {
	v.facts.expire()
	v.loss.expire()
	v.tree.expire()
	v.history.expire()
	v.deleted.expire()
	v.stored.expire()
	v.changes.expire()
}

func (s *Server) checkAgain(w http.ResponseWriter, r *http.Request, v *vaultState) {
	v.changed()
	s.goBack(w, r)
}
