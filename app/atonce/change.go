package atonce

import (
	"context"
	"errors"

	"holdfast/vault"
	"holdfast/vault/charters"
)

// Change is charters.Changer.Change without its waits. Review is called before a wait is ended, and can refuse; it may be nil.
func (o *Owner) Change(ctx context.Context, s *vault.Session, c charters.Change, review func(charters.Changed) error) (charters.Changed, error) {
	out, err := s.Charters.Change(ctx, o.Words, c)
	for ordered := out.Request; errors.Is(err, charters.ErrWaits); ordered = out.Request {
		if review != nil {
			if err := review(out); err != nil {
				return charters.Changed{}, err
			}
		}
		if err := o.order(ctx, s, ordered); err != nil {
			return charters.Changed{}, err
		}
		if out, err = s.Charters.Change(ctx, o.Words, c); out.Request == ordered {
			break
		}
	}
	return out, err
}
