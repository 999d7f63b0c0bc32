package replica

import (
	"context"
	"fmt"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// A member can name any head in each of thousands of lanes, and answer for each at the last moment. So the
// time that it takes is added up over a Sync, and only links that were new here pay for it.
//
// SPEC: A client gives up on a member whose `links` have taken two minutes more than a second for each new link

// linksLimit is how much longer a member's links may take in one Sync than they are worth.
const linksLimit = 2 * poll.WriteLimit

var errTarries = fmt.Errorf("%w: it sends entries too slowly", poll.ErrNetwork)

// linkTime is how long one link may take on the slowest line. Its certificate grows with the members.
func (rep *Replica) linkTime() time.Duration {
	return time.Second * time.Duration(1+len(rep.charter.Members)/16)
}

// linksFrom asks a member for links, within the time that it has left.
func (rep *Replica) linksFrom(ctx context.Context, m ledger.Member, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	left := linksLimit - rep.overdue[m.Node]
	if left <= 0 {
		return nil, errTarries
	}
	ctx, cancel := context.WithTimeout(ctx, left+time.Duration(limit)*rep.linkTime())
	defer cancel()
	begun := time.Now()
	links, err := rep.Member(m).Links(ctx, rep.vault, lane, from, limit)
	rep.overdue[m.Node] += time.Since(begun)
	return links, err
}

// credit takes the time that some new links are worth off what a member has taken.
func (rep *Replica) credit(m ledger.Member, links int) {
	rep.overdue[m.Node] = max(0, rep.overdue[m.Node]-time.Duration(links)*rep.linkTime())
}
