package holdfast

import (
	"context"
	"errors"
	"fmt"

	"holdfast/vault/news"
	"holdfast/vault/status"
)

// Status is the state of a vault, as its operators have proved it just now.
type Status struct {
	// Safe says that every byte can be read with a safe margin, the newest snapshot and the newest writes to
	// buckets are known, and the next backup is possible.
	Safe    bool
	Verdict string // the field verdict of holdfast status --json, such as "safe", "reduced" or "lost"
	MayFail int    // how many more operators may be lost, whichever they are; negative if data cannot be read
	Members int
	Answers int // members that have answered
	Waiting int // requests to delete or to lower protection; a veto can still stop them
	Deleted int // deletions that can still be undone, and that holdfast news --seen has not acknowledged
}

// Status asks every operator for proof that it holds its part. A vault that is not safe is no error. If too few
// members answer to rule out a request or a deletion, the error is [ErrNetwork], and the other fields are valid.
func (v *Vault) Status(ctx context.Context) (st Status, err error) {
	err = v.use(ctx, toJudge, func(ctx context.Context, s session) error {
		found, err := s.Status(ctx, status.StatusSamples)
		if err != nil {
			return err
		}
		verdict := found.Findings(s.standing).Verdict()
		st = Status{Safe: verdict.Safe(), Verdict: string(verdict), MayFail: found.Withstands, Members: s.standing.Members, Answers: s.standing.Answers}
		if err := st.countDeletions(ctx, s); err != nil {
			return fmt.Errorf("%w: cannot check for deletions: %w", ErrNetwork, err)
		}
		return nil
	})
	return st, err
}

func (st *Status) countDeletions(ctx context.Context, s session) error {
	cases, heard, err := s.Requests.CasesHeard(ctx)
	if err != nil {
		return err
	}
	for _, k := range cases {
		if k.NeedsAttention() {
			st.Waiting++
		}
	}
	told, err := s.News.News(ctx, cases)
	for _, n := range told {
		if n.Kind == news.NewsRelease && n.Open {
			st.Deleted++
		}
	}
	return errors.Join(err, heard.Enough(), s.Releases.Explained(s.Council().Now()))
}
