package poll

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"holdfast/internal/prose"
	"holdfast/p2p/denial"
	"holdfast/p2p/ledgerrpc"
	"holdfast/store/seats"
)

// Miss notes a member that has not served a question.
func (st *Standing) Miss(name string, err error) {
	st.Silent = append(st.Silent, name)
	st.Refused = st.Refused.With(name, err)
}

// Turnout counts who has served a question, and who has not. It leaves the freshness unknown.
func Turnout[T any](answers []Answer[T]) Standing {
	st := Standing{Answers: Succeeded(answers), Members: len(answers)}
	for _, a := range answers {
		if a.Err != nil {
			st.Miss(a.Member.Name, a.Err)
		}
	}
	return st
}

// Down names the members that have given no answer at all.
func (st Standing) Down() []string { return st.Refused.Others(st.Silent) }

// Refusals says how many members serve the vault, and why the others do not. It is empty if none has refused.
func (st Standing) Refusals() string {
	if len(st.Refused) == 0 {
		return ""
	}
	text := fmt.Sprintf("%d of %d operators serve the vault; %s", st.Answers, st.Members, st.Refused)
	if down := st.Down(); len(down) > 0 {
		text += "; no answer from " + prose.Some(down)
	}
	return text
}

// Shortfall says that too few members have served a question.
func (st Standing) Shortfall() string {
	if len(st.Silent) > 0 && !slices.ContainsFunc(st.Silent, func(name string) bool { return !seats.IsName(name) }) {
		return cmp.Or(st.Refusals(), fmt.Sprintf("%d of the store's %d seats did not answer", len(st.Silent), seats.Count))
	}
	return cmp.Or(st.Refusals(), fmt.Sprintf("only %d of %d operators answered", st.Answers, st.Members))
}

// NoneAnswers says why no member has served a question. It wraps the first member's error.
func NoneAnswers[T any](answers []Answer[T]) error {
	text := Turnout(answers).Refusals()
	if text == "" {
		return fmt.Errorf("none of %d operators answers; the first: %w", len(answers), firstError(answers))
	}
	mayHaveVotes := func(a Answer[T]) bool { return !errors.Is(a.Err, ledgerrpc.ErrForgotten) }
	return &denial.Error{Text: text, Err: firstError(answers), AllVotesLost: !slices.ContainsFunc(answers, mayHaveVotes)}
}
