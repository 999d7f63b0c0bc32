package incident

import (
	"context"
	"errors"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/releases"
)

// member is what a member is asked for. *ledgerrpc.Member is one.
type member interface {
	poll.Seat
	Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error)
	Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error)
}

// shown is what one member has shown. After an error it is the part before.
type shown struct {
	owner    []ledger.Link     // verified
	cases    []ledger.Case     // with verified signatures
	released []ledger.Released // not verified
}

// maxCaseBytes limits the requests and opinions that are taken from one member.
const maxCaseBytes = 32 << 20

var errManyCases = errors.New("it lists more requests than an export holds")

// askAll reads a member's three lists. A failure in one does not cost the others.
func askAll(ctx context.Context, m member, chain ledger.Chain) (s shown, err error) {
	var failed [3]error
	s.cases, failed[0] = askCases(ctx, m, chain.Current())
	s.released, _, failed[1] = releases.Fetch(ctx, m, chain.ID(), 0)
	s.owner, failed[2] = askOwner(ctx, m, chain)
	return s, errors.Join(failed[:]...)
}

// askCases reads all of a member's requests. Unlike requests.Collect it keeps the opinions of
// former guardians and of devices, and does not stop at old requests.
func askCases(ctx context.Context, m member, ch ledger.Charter) (cases []ledger.Case, err error) {
	size := 0
	err = poll.Council{InForce: ch}.EachPage(ctx, m, func(page []ledger.Case) bool {
		for _, k := range page {
			size += len(k.Request.Object) + len(k.Successor.Object) + 512*(1+len(k.Approvals)+len(k.Vetoes))
			k.Releases, k.Undone, k.Why = nil, nil, "" // the member's word, which no export holds
			cases = append(cases, k)
		}
		return size <= maxCaseBytes
	})
	if size > maxCaseBytes {
		err = errManyCases
	}
	return cases, err
}

func askOwner(ctx context.Context, m member, chain ledger.Chain) (links []ledger.Link, err error) {
	var lane []entry
	for {
		page, err := m.Links(ctx, chain.ID(), chain.First().Owner, int64(len(links)+1), ledgerrpc.MaxLinks)
		if err != nil || len(page) == 0 {
			return links, err
		}
		for _, p := range page {
			l, err := bareLink(p)
			if err == nil {
				lane, err = extendOwner(chain, lane, l)
			}
			if err != nil {
				return links, err
			}
			links = append(links, l)
		}
	}
}

// bareLink parses a link and leaves its body out: bodies hold what is sealed.
func bareLink(p []byte) (ledger.Link, error) {
	l, err := ledger.ParseLink(p)
	l.Body, l.Acks, l.Cert = nil, nil, ledger.PlainCertificate(l.Cert)
	return l, err
}
