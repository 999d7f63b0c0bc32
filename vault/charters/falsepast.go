package charters

import (
	"context"
	"errors"

	"holdfast/ledger"
)

// A former quorum can plant false entries at every node that might become a member. Such a node mends its
// lanes only once a charter names it: until then, members may refuse it the bodies.
//
// SPEC: The owner sends them to a new one, and admits it despite a conflict below a start if more than f
// members stay.

var errFalsePast = errors.New("former members have given it false entries")

func conflicts(err error) bool {
	return errors.Is(err, ledger.ErrFork) || errors.Is(err, ledger.ErrStale)
}

// handSuccessions brings a node under the charter in force. It takes a charter even if it refuses its entry.
func (chg *Changer) handSuccessions(ctx context.Context, m ledger.Member) error {
	for _, link := range chg.Chain().Successions() {
		if err := chg.Driver().Adopt(ctx, m, link); err != nil && !conflicts(err) && !errors.Is(err, ledger.ErrBehind) {
			return err
		}
	}
	return nil
}

// unlessMendable drops errFalsePast if an honest member stays, from whom the node can fetch the true entries.
func (chg *Changer) unlessMendable(next ledger.Charter, err error) error {
	if errors.Is(err, errFalsePast) && len(next.Members)-len(chg.newMembers(next)) > chg.Charter().Faults() {
		return nil
	}
	return err
}
