package carry

import (
	"context"
	"errors"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault"
	"holdfast/vault/deletion/requests"
)

// This file holds the rule of how requests, vetoes, holds and deletions change a rewrite.

// Why a snapshot stays although it was chosen.
var (
	errVetoed          = errors.New("its deletion was vetoed or undone")
	errReplacementGoes = errors.New("the deletion of its replacement was requested meanwhile")
	errRequestEnded    = errors.New("the request for its deletion ended meanwhile")
)

// Deletions returns the open requests, and those that were vetoed or undone, by the snapshots that they name.
func Deletions(ctx context.Context, s *vault.Session) (asked, vetoed map[ident.CID]ident.CID, err error) {
	cases, err := s.Requests.Cases(ctx)
	if err != nil {
		return nil, nil, err
	}
	vetoed, err = s.Forget.Vetoed(cases)
	return openRequests(cases), vetoed, err
}

func openRequests(cases []requests.Case) map[ident.CID]ident.CID {
	asked := map[ident.CID]ident.CID{}
	for _, k := range cases {
		if !k.State.Open() {
			continue
		}
		for _, target := range k.Request.Targets {
			asked[target] = k.Request.CID()
		}
	}
	return asked
}

// renew applies the present requests, vetoes and holds to the findings, and removes those of deleted snapshots.
func (r *Rewrite) renew(ctx context.Context) error {
	r.s.Replica.Flush()
	asked, vetoed, err := Deletions(ctx, r.s)
	if err != nil {
		return err
	}
	r.s.Replica.SyncReleases(ctx) // afterwards, so that a request which is carried out in between shows in one of the two
	deleted, held := r.s.Replica.Releases.IsForgotten, StrictHolds(r.s)
	r.Findings = slices.DeleteFunc(r.Findings, func(f *Finding) bool { return deleted(f.Snapshot.Link.CID) })
	for _, f := range r.With(Replace, Replaced, Drop, Asked) {
		f.Request = asked[f.Snapshot.Link.CID]
		switch {
		case held[f.Snapshot.Link.CID] != nil:
			f.Action, f.Spared = Holds, held[f.Snapshot.Link.CID]
		case vetoed[f.Snapshot.Link.CID].Defined() && !f.Request.Defined() && !f.askAgain:
			f.Action, f.Spared = Holds, errVetoed
		case f.Action == Replaced && (asked[f.made].Defined() || deleted(f.made)):
			f.Action, f.Spared, f.New = Holds, errReplacementGoes, ""
		case f.Action == Replace && f.Request.Defined():
			f.Action = Asked
		case f.Action == Asked && !f.Request.Defined():
			f.Action, f.Spared = Holds, errRequestEnded
		}
	}
	return nil
}

// Spared returns the findings of snapshots that were to go, and stay.
func (r *Rewrite) Spared() []*Finding {
	return slices.DeleteFunc(r.With(Holds), func(f *Finding) bool { return f.Spared == nil })
}
