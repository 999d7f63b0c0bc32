package health

import (
	"slices"

	"holdfast/health/newstext"
	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/news"
)

// ofRequests lists what can still be vetoed or undone. The key is the request's ID. A request that was acknowledged
// waits all the same. A deletion can follow a veto, or need no waiting request, so the trash may be the only
// chance to notice it.
func (f Facts) ofRequests() (all []concern.Concern) {
	for _, k := range f.OpenCases() {
		c := critical(RequestOpen, k.ID(), f.Voice().Asked(k, f.Charter)+"; "+f.Voice().WaitsFor(k, f.Charter), newstext.Veto(k, f.Charter))
		c = c.With(remedy.Stepf("%v%v", c.Plan(), newstext.HowToComplete(k)))
		if !k.NeedsAttention() {
			c.Kind, c.Severity = ExpiryOpen, concern.Note
		}
		all = append(all, c)
	}
	listed := map[[2]string]bool{}
	for _, n := range f.Unread {
		kind := f.kindOf(n)
		if kind == "" || listed[[2]string{string(kind), n.Case.ID()}] {
			continue
		}
		listed[[2]string{string(kind), n.Case.ID()}] = true
		all = append(all, critical(kind, n.Case.ID(), f.Voice().WhatHappened(n), newstext.Stop(n), remedy.Command{"news", "--seen"}.Step().When("if it is intended")))
	}
	return all
}

// kindOf returns the kind of concern for an event that says more than its open request does, or none.
func (f Facts) kindOf(n news.News) concern.Kind {
	switch {
	case !n.Open || n.Case == nil:
		return ""
	case n.Kind == news.NewsRelease:
		return DeletionUnread
	case n.Kind == news.NewsLastLook:
		return DeadlineNear
	case !slices.ContainsFunc(f.Cases, func(k requests.Case) bool { return k.ID() == n.Case.ID() && k.State.Open() }):
		return RequestOpen // it was seen only without this device's key
	}
	return ""
}

// OpenCases returns the requests that are not decided yet.
func (f Facts) OpenCases() []requests.Case {
	return slices.DeleteFunc(slices.Clone(f.Cases), func(k requests.Case) bool { return !k.State.Open() })
}
