package member

import (
	"cmp"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// The ranks in which requests are listed, so that no number of others hides one that people have to see.
const (
	rankOpen     = iota // it may still pass
	rankVetoed          // others may lack its veto, and policies respect that even once the request is void
	rankReleased        // it has a release certificate
	rankInert           // void or old: kept only in case a certificate comes. Even a revoked device can add these
)

// listed is a request with what it is sorted by.
type listed struct {
	id    ident.CID
	rank  int
	last  int64 // number of its newest release
	first int64
}

// openFirst returns the requests behind one, by rank, and then the newest by first sight. Of those with
// releases, the one whose release arrived last is first: a certificate may come long after its request,
// and must be seen while it can be undone.
func (v *vault) openFirst(x index, after ident.CID) ([]listed, error) {
	// Clients probe with an unknown request, so this refusal must not wait for the sorting.
	if after.Defined() && x.get(casesBucket, after.Bytes()) == nil {
		return nil, fmt.Errorf("%w: %s", ledger.ErrUnknownRequest, after)
	}
	ids, err := x.requests()
	if err != nil {
		return nil, err
	}
	list := make([]listed, len(ids))
	for i, id := range ids {
		if list[i], err = v.listed(x, id); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(list, func(a, b listed) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.last, a.last), cmp.Compare(b.first, a.first), a.id.Compare(b.id))
	})
	return list[slices.IndexFunc(list, func(l listed) bool { return l.id == after })+1:], nil
}

func (v *vault) listed(x index, id ident.CID) (listed, error) {
	r, err := x.caseOf(id)
	if err != nil {
		return listed{}, err
	}
	l := listed{id: id, rank: rankReleased, first: r.First}
	stand, undone, err := x.releasesOf(id)
	if err != nil {
		return l, err
	}
	for _, release := range append(stand, undone...) {
		rec, _, err := x.releaseOf(release)
		if err != nil {
			return l, err
		}
		l.last = max(l.last, rec.Seq)
	}
	if len(stand)+len(undone) == 0 {
		l.rank, err = v.rankUnreleased(x, id, r.Lapsed)
	}
	return l, err
}

// rankUnreleased returns the rank of a request without a release certificate.
func (v *vault) rankUnreleased(x index, id ident.CID, lapsed bool) (int, error) {
	c, err := x.gather(id)
	if err != nil {
		return 0, err
	}
	r, now := c.Asked(), v.store.cfg.Now()
	if v.store.cfg.Doubt() != nil {
		now = ledger.Time(c.First) // see shownState
	}
	known := &view{index: x, charter: v.inForce()}
	void := lapsed || r.Charter != known.charter.CID() || ledger.CheckAsker(known, r, now) != nil
	switch {
	case void && len(c.Vetoes) == 0 || c.Old(now):
		return rankInert, known.err
	case !void && !c.VetoIsFinal(known.charter):
		return rankOpen, known.err
	}
	return rankVetoed, known.err
}
