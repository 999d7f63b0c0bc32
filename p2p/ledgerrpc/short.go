package ledgerrpc

import (
	"context"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Short returns the member for a reader that needs no past changes of the rules, each of which carries a whole charter.
// Its Charters may return only the first, and its Cases and CasesSince may leave out void requests for a charter.
func (m *Member) Short() *Member {
	short := *m
	short.short = true
	return &short
}

// wantedCases reads on behind a page of which nothing is wanted, because an empty page marks the end.
//
// SPEC: With `short`, a member may omit the requests for a charter that were made under an earlier one and have no veto.
func (s *server) wantedCases(ctx context.Context, m casesRequest) ([][]byte, error) {
	charters := sync.OnceValue(func() []ident.Signed {
		all, _ := s.Reader.Charters(ctx, m.Vault) // without them nothing is left out
		return all
	})
	isPast := func(encoded []byte) bool { return isPastChange(encoded, charters) }
	for ctx.Err() == nil {
		list, err := s.casesSince(ctx, m)
		if err != nil || !m.Short || len(list) == 0 {
			return list, err
		}
		if wanted := slices.DeleteFunc(slices.Clone(list), isPast); len(wanted) > 0 {
			return wanted, nil
		}
		last, _ := ledger.ParseCase(list[len(list)-1]) // isPastChange has parsed it
		m.After = last.Asked().CID()
	}
	return nil, ctx.Err()
}

func isPastChange(encoded []byte, charters func() []ident.Signed) bool {
	c, err := ledger.ParseCase(encoded)
	if err != nil || c.Asked().Kind != ledger.RequestCharter || len(c.Vetoes) > 0 {
		return false
	}
	under := slices.IndexFunc(charters(), func(s ident.Signed) bool { return s.CID() == c.Asked().Charter })
	return under >= 0 && under < len(charters())-1
}
