package charters

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica"
)

// What can become of a change that is to give the members new vote keys. A member that only
// is silent keeps its key, which is still good; one that has lost its votes has not come back
// before a charter names another.
var (
	// ErrNoneRenewed says that of the members that have lost their votes none gives a new
	// key: the charter was not changed.
	ErrNoneRenewed = errkind.New(errkind.Network, "none of the members that lost their votes provided a new vote key")
	// ErrNotRenewed says that some of them gave none. The charter is in force, and the others
	// are back.
	ErrNotRenewed = errkind.New(errkind.LowMargin, "a member that lost its votes did not provide a new vote key")
)

// renewal is what members that have lost their votes have answered.
type renewal struct {
	back int      // members that gave a new key
	left []string // those that did not, with the reason

	oldServer error // names one of those that has answered with ErrOldServer; nil if none has
}

// renewalOf goes through the answers to the question for vote keys.
func renewalOf[K any](lost []replica.LostMember, answers []poll.Answer[K]) (r renewal) {
	for _, a := range answers {
		i := slices.IndexFunc(lost, func(l replica.LostMember) bool { return l.Operator == a.Member.Operator })
		switch {
		case i < 0:
		case a.Err == nil:
			r.back++
		default:
			r.left = append(r.left, fmt.Sprintf("%s %s: %v", lost[i].Name, lost[i].Why, a.Err))
			if errors.Is(a.Err, ErrOldServer) {
				r.oldServer = fmt.Errorf("%s: %w", lost[i].Name, a.Err)
			}
		}
	}
	return r
}

// keepsKey reports whether a member of a successor has the vote key that is in force.
func (chg *Changer) keepsKey(m ledger.Member) bool {
	was, ok := chg.Charter().Member(m.Operator)
	return ok && was.Vote == m.Vote
}

// renewalIn is renewalOf for a successor that was asked for earlier.
func (chg *Changer) renewalIn(next ledger.Charter) (r renewal) {
	for _, l := range chg.Voters().Lost {
		if m, ok := next.Member(l.Operator); ok && chg.keepsKey(m) {
			r.left = append(r.left, fmt.Sprintf("%s %s: the request keeps its old key", l.Name, l.Why))
		}
	}
	return r
}

// before judges whether a change for the sake of new keys is worth a charter.
func (r renewal) before() error {
	if r.back == 0 && r.oldServer != nil {
		return fmt.Errorf("%w: %w", ErrNoneRenewed, r.oldServer)
	}
	if r.back == 0 && len(r.left) > 0 {
		return fmt.Errorf("%w: %s", ErrNoneRenewed, strings.Join(r.left, "; "))
	}
	return nil
}

// after names those who are not back when the charter is in force.
func (r renewal) after() error {
	if len(r.left) > 0 {
		return fmt.Errorf("%w: %s", ErrNotRenewed, strings.Join(r.left, "; "))
	}
	return nil
}

// checkBack names the members that cannot vote under a new charter, by their answers to the last Sync.
// One may have lost its new key during the wait, and a rescue need not give each one a key.
func (chg *Changer) checkBack(ctx context.Context) error {
	var lost []ledger.Member
	for _, l := range chg.Voters().Lost {
		if m, ok := chg.Charter().Member(l.Operator); ok {
			lost = append(lost, m)
		}
	}
	if len(lost) == 0 {
		return nil
	}
	// One that has only missed the charter answers in the same way.
	poll.Gather(ctx, lost, poll.Wait{Enough: len(lost), Limit: poll.AskLimit}, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, chg.Driver().HandLane(ctx, m, chg.Charter().Owner)
	})
	if _, err := chg.Sync(ctx); err != nil {
		return err
	}
	if v := chg.Voters(); len(v.Lost) > 0 {
		return fmt.Errorf("%w: %s", ErrNotRenewed, v.Names())
	}
	return nil
}

// ErrTaken says that a member's new vote key is another's.
var ErrTaken = errors.New("its vote key belongs to another member")

// RefuseTaken takes no key from a member that stands for another one in the successor, or that
// another one gives too: a charter names no key twice, and one member could stop every change.
// Of those that give the same key the one gets it that needs a key. Of several it is the last in
// an order that is drawn anew each time: a member that names the others' keys stops none for ever.
func RefuseTaken(members []ledger.Member, answers []poll.Answer[OwnKey], order []int, needs func(ledger.Member) bool) {
	given := make([]ident.PublicKey, len(answers))
	for i, a := range answers {
		if a.Err == nil {
			given[i] = a.Value.Vote
		}
	}
	for i, key := range given {
		for j, other := range members {
			if i == j || key.IsZero() {
				continue
			}
			stands := key == other.Operator || key == other.Node || key == other.Vote
			if stands || key == given[j] && (!needs(members[i]) || needs(other) && order[j] > order[i]) {
				answers[i].Err = ErrTaken
			}
		}
	}
}

// checkKeptKeys names a member whose old vote key is the key of a new member's operator or node. Nothing
// proves that a member holds its vote key, and a charter that is only refused would not say whom to replace.
func checkKeptKeys(members []ledger.Member) error {
	for _, m := range members {
		for _, other := range members {
			if m.Vote == other.Operator || m.Vote == other.Node {
				return fmt.Errorf("%s: %w, %s; replace it: holdfast vault change --replace OLD=NEW --phrase-file KIT", m.Name, ErrTaken, other.Name)
			}
		}
	}
	return nil
}
