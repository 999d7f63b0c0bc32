package requests

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/ledger"
	"holdfast/p2p/denial"
	"holdfast/p2p/poll"
)

// Confirmed is what is known of the share of one guardian of the charter in force.
type Confirmed struct {
	Name string
	Key  ident.PublicKey
	Time time.Time // when he has confirmed it, on his own clock; zero if nobody shows that he has
	Kept int       // members that have shown the newest confirmation

	Reads int64 // the newest version of the charter that the program which confirmed reads; 0 stands for 1

	// Outdated says that this program cannot read the charter in force, so its guardian can neither veto nor recover with it.
	Outdated bool
}

// Counts reports whether a guardian has confirmed with a program that can read the vault.
func (c Confirmed) Counts() bool { return !c.Time.IsZero() && !c.Outdated }

// ConfirmationAge is how long a confirmation says something: people lose keys and papers,
// and whoever has not looked for a year is to be asked again.
const ConfirmationAge = 365 * 24 * time.Hour

// Old reports whether a guardian is to be asked again because he has last looked too
// long ago.
func (c Confirmed) Old(now time.Time) bool {
	return !c.Time.IsZero() && now.Sub(c.Time) > ConfirmationAge
}

// Confirmations is Visit's.
func (desk *Desk) Confirmations(ctx context.Context) ([]Confirmed, error) {
	return Confirmations(ctx, desk.Council(), desk.Chain().Since(desk.Vault()))
}

// Confirmations asks all members what guardians have confirmed, and hands each what it
// has not shown and others have. Charters are those that have been in force, the newest
// last. One member that shows a confirmation is enough, because the guardian has signed
// it; and of a quorum one has each that was made, as Visit.Confirm counts.
func Confirmations(ctx context.Context, c poll.Council, charters []ledger.Charter) ([]Confirmed, error) {
	if len(c.InForce.Secret) == 0 {
		return nil, nil
	}
	wait := c.Promptly(poll.Wait{Enough: c.Quorum(), Grace: poll.AskGrace, Limit: poll.AskLimit})
	answers := poll.Gather(ctx, c.InForce.Members, wait, func(ctx context.Context, m ledger.Member) ([]ident.Signed, error) {
		return c.Member(m).Confirmations(ctx, c.InForce.ID())
	})
	if poll.Succeeded(answers) == 0 {
		return nil, fmt.Errorf("ask what guardians confirm: %w", denial.Wrap(poll.ErrNetwork, poll.NoneAnswers(answers)))
	}
	newest := newestConfirmations(answers, charters)
	ctx, cancel := pace.Within(ctx, poll.AskLimit) // for handing on: whoever looks does not wait for the slow
	defer cancel()
	var out []Confirmed
	for _, g := range c.InForce.Guardians {
		one := Confirmed{Name: g.Name, Key: g.Key}
		if n := newest[g.Key]; n != nil {
			one.Time, one.Kept, one.Reads = ledger.Time(n.word.Clock), len(n.shown), n.word.Reads
			one.Outdated = max(one.Reads, 1) < c.InForce.V
			spreadConfirmation(ctx, c, answers, n)
		}
		out = append(out, one)
	}
	return out, nil
}

// shownConfirmation is the newest confirmation of a guardian.
type shownConfirmation struct {
	signed ident.Signed
	word   ledger.Confirmation
	shown  map[ident.PublicKey]bool // by whom: members' nodes
}

// newestConfirmations verifies what members have shown. What does not count is passed
// over, whoever shows it.
func newestConfirmations(answers []poll.Answer[[]ident.Signed], charters []ledger.Charter) map[ident.PublicKey]*shownConfirmation {
	newest := map[ident.PublicKey]*shownConfirmation{}
	for _, a := range answers {
		for _, signed := range a.Value {
			word, err := ledger.VerifyConfirmation(signed, charters)
			if a.Err != nil || err != nil {
				continue
			}
			n := newest[word.By]
			if n == nil || word.Newer(n.word) {
				n = &shownConfirmation{signed, word, map[ident.PublicKey]bool{}}
				newest[word.By] = n
			}
			if n.signed.CID() == signed.CID() {
				n.shown[a.Member.Node] = true
			}
		}
	}
	return newest
}

// spreadConfirmation hands a confirmation to the members that have answered without it.
// What a member does not take is missing in its next answer, too.
func spreadConfirmation(ctx context.Context, c poll.Council, answers []poll.Answer[[]ident.Signed], n *shownConfirmation) {
	for _, a := range answers {
		if a.Err == nil && !n.shown[a.Member.Node] && ctx.Err() == nil {
			c.Member(a.Member).Confirm(ctx, c.InForce.ID(), n.signed)
		}
	}
}
