package releases

import (
	"context"
	"maps"

	"holdfast/p2p/poll"
)

// AskAll is Ask for a reader that keeps no cache, and so would never get past the oldest certificates. It
// takes those in and asks again while enough members are cut off in the middle of their lists and get
// further in them. Liars alone cause at most doubtfulRounds. It returns the last answers, for Learn.
//
// After a long list the set no longer names the released segments, and must not be saved.
func AskAll(ctx context.Context, c poll.Council, r *Set, charters CharterBy) []poll.Answer[Shown] {
	return askAll(ctx, c, r, charters, mostReleased)
}

// doubtfulRounds is how often a list is read on although all who get further in it may be strangers and liars.
const doubtfulRounds = 32

// askAll keeps at most so many bytes of certificates from one round to the next.
func askAll(ctx context.Context, c poll.Council, r *Set, charters CharterBy, keep int) []poll.Answer[Shown] {
	shown := Ask(ctx, c, r)()
	if cutOff(shown) < c.Alarming() {
		return shown
	}
	defer r.Conclude() // the last answers may be empty
	for doubtful := 0; cutOff(shown) >= c.Alarming(); {
		further := r.advance(shown, charters)
		if further <= c.Liars() {
			doubtful++
		}
		if further < c.Alarming() || doubtful > doubtfulRounds {
			break
		}
		if r.size() > keep {
			r.dropBulk()
		}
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

// mayHide reports whether the members that were cut off may be all the honest ones of a quorum.
//
// SPEC: If l > f, a client says that it may have missed releases when a list of certificates breaks off and fewer than n-q+l+1 end
func mayHide(c poll.Council, shown []poll.Answer[Shown]) bool {
	return c.Strangers() > 0 && cutOff(shown) > 0 && poll.Succeeded(shown) < c.Proven()
}

// advance takes answers in, and counts the members whose lists are now read further.
func (r *Set) advance(shown []poll.Answer[Shown], charters CharterBy) (n int) {
	before := maps.Clone(r.seen)
	_, _ = r.take(shown, charters) // what does not verify is left out
	for node, seq := range r.seen {
		if seq > before[node] {
			n++
		}
	}
	return n
}

// size returns the bytes of all release certificates.
func (r *Set) size() (n int) {
	for _, c := range r.Certs {
		n += len(c.Cert)
	}
	return n
}

// dropBulk keeps of each release only what it takes to announce and undo it.
func (r *Set) dropBulk() {
	for _, c := range r.Certs {
		c.Cert, c.Content.Segments = nil, nil
	}
}
