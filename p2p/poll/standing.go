package poll

import (
	"fmt"
	"time"

	"holdfast/ledger"
	"holdfast/p2p/denial"
)

// Standing says how fresh a view is that so many members have answered for.
func (c Council) Standing(answers int) Standing {
	n := len(c.InForce.Members)
	return Standing{Answers: answers, Members: n, Freshness: ledger.Judge(n, answers)}
}

// Standing says how sure a reader can be of the newest heads.
type Standing struct {
	Freshness ledger.Freshness
	Answers   int // members that answered
	Members   int
	Silent    []string    // names of the others, whether they are down or refuse
	Refused   denial.List // those of Silent that answered and refused
	Unproved  []string    // names of those that named entries and did not show them
	Older     []string    // lanes of which an older head was seen than this machine remembers; Freshness is unknown then

	// Clock is how far this machine's clock is ahead of the members', by which everything is
	// judged then; 0 if it is about right.
	Clock time.Duration
}

// Enough returns an error if so few members answered that a quorum may have taken something in
// which none of them knows, or if they show less than this machine has seen.
func (st Standing) Enough() error {
	if len(st.Older) > 0 {
		return &denial.Error{Text: "the operators show less than this machine has seen", Err: ErrNetwork, SetBack: true}
	}
	if st.Freshness == ledger.FreshUnknown && len(st.Refused) > 0 {
		return &denial.Error{Text: st.Refusals(), Err: ErrNetwork}
	}
	if st.Freshness == ledger.FreshUnknown {
		return fmt.Errorf("%w: %s", ErrNetwork, st.Shortfall())
	}
	return nil
}

// AlsoAsked returns the standing of a view that also rests on the answers to another question. If too
// few members answered that one, the standing is theirs.
func AlsoAsked[T any](st Standing, answers []Answer[T]) Standing {
	heard := Succeeded(answers)
	if st.Freshness == ledger.FreshUnknown || ledger.Judge(len(answers), heard) != ledger.FreshUnknown {
		return st
	}
	st.Freshness, st.Answers, st.Silent, st.Unproved = ledger.FreshUnknown, heard, nil, nil
	st.Refused = nil
	for _, a := range answers {
		if a.Err != nil {
			st.Miss(a.Member.Name, a.Err)
		}
	}
	return st
}
