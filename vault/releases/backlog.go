package releases

import (
	"context"

	"holdfast/vault/poll"
)

// maxRounds bounds how often AskAll asks, each time for at most poll.AskLimit.
const maxRounds = 60

// AskAll is Ask for a reader that keeps no cache, and so would never get past the oldest certificates. It
// takes those in and asks again while more than f members are cut off in the middle of their lists, so liars
// alone cannot cause the wait. It returns the last answers, for Learn.
func AskAll(ctx context.Context, c poll.Council, r *Set, charters CharterBy) []poll.Answer[Shown] {
	shown := Ask(ctx, c, r)()
	if cutOff(shown) <= c.InForce.Faults() {
		return shown
	}
	defer r.Conclude() // the last answers may be empty
	for round := 1; round < maxRounds && cutOff(shown) > c.InForce.Faults() && r.size() < mostReleased; round++ {
		r.take(shown, charters) // what does not verify is left out
		shown = Ask(ctx, c, r)()
	}
	return shown
}

// cutOff counts the members that have shown some certificates and then failed.
func cutOff(shown []poll.Answer[Shown]) (n int) {
	for _, a := range shown {
		if a.Err != nil && len(a.Value.list) > 0 {
			n++
		}
	}
	return n
}

// size returns the bytes of all certificates, counted as Fetch does.
func (r *Set) size() (n int) {
	for _, c := range r.Certs {
		n += max(len(c.Cert)+len(c.Undo), leastReleased)
	}
	return n
}
