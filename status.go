package holdfast

import (
	"context"
	"fmt"

	"holdfast/health"
	"holdfast/vault/news"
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

	// NeedsAttention says that holdfast status --exit-code would fail. [Vault.Concerns] gives the reasons.
	NeedsAttention bool
}

// Concern is one thing in a vault that needs a person.
type Concern struct {
	Kind     string // such as "data_lost" or "drill_failed"; later versions may add kinds
	Key      string // tells concerns of one kind apart; the same for as long as it lasts
	Severity string // "critical", "warning", or "note" for what can wait
	Subject  string // what has happened, in English
	Next     string // what to do about it
}

// Status asks every operator for proof that it holds its part. A vault that is not safe is no error. If too few
// members answer to rule out a request or a deletion, the error is [ErrNetwork], and the other fields are valid.
func (v *Vault) Status(ctx context.Context) (st Status, err error) {
	err = v.judge(ctx, func(f health.Facts) error {
		st = statusOf(f)
		if err := f.Unchecked[health.PartRequests]; err != nil {
			return fmt.Errorf("%w: cannot check for deletions: %w", ErrNetwork, err)
		}
		return nil
	})
	return st, err
}

// Concerns asks what Status does, and lists all that needs a person, the most severe first. It includes failed
// drills, overdue backups and this machine's jobs. A part that could not be checked is a concern of the kind "blind".
func (v *Vault) Concerns(ctx context.Context) (all []Concern, err error) {
	err = v.judge(ctx, func(f health.Facts) error {
		all = concernsOf(f)
		return nil
	})
	return all, err
}

// judge calls found with the facts, unless the holders could not be asked.
func (v *Vault) judge(ctx context.Context, found func(health.Facts) error) error {
	return v.use(ctx, toJudge, func(ctx context.Context, s session) error {
		f := health.Gather(ctx, s.Session, s.standing)
		if err := f.Unchecked[health.PartData]; err != nil {
			return err
		}
		return found(f)
	})
}

func statusOf(f health.Facts) Status {
	all := f.Concerns()
	st := Status{
		Safe: f.Verdict().Safe(), Verdict: string(f.Verdict()), MayFail: f.Status.MayFail(),
		Members: f.Standing.Members, Answers: f.Standing.Answers, NeedsAttention: len(health.ExitCode.Select(all)) > 0,
	}
	for _, c := range all {
		if c.Kind == health.RequestOpen {
			st.Waiting++
		}
	}
	for _, n := range f.Unread { // one request can have several deletions
		if n.Kind == news.NewsRelease && n.Open {
			st.Deleted++
		}
	}
	return st
}

func concernsOf(f health.Facts) (all []Concern) {
	for _, c := range f.Concerns() {
		all = append(all, Concern{string(c.Kind), c.Key, string(c.Severity), c.Subject, c.Next})
	}
	return all
}
