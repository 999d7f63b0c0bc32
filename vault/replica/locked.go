package replica

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/poll"
)

// lockedEntry fetches an entry that a member has locked, with its body: what this
// device signed in a run that was interrupted.
func (rep *Replica) lockedEntry(ctx context.Context, m ledger.Member, entry ident.CID) (ledger.Link, error) {
	p, err := rep.Member(m).Entry(ctx, rep.vault, entry)
	if err != nil {
		return ledger.Link{}, err
	}
	link, err := ledger.ParseLink(p)
	if err != nil {
		return link, err
	}
	e, err := ledger.VerifyEntry(link.Entry)
	if err != nil {
		return link, err
	}
	if e.CID() != entry || e.Vault != rep.vault {
		return link, fmt.Errorf("locked entry: %w", poll.ErrFork)
	}
	link.Body, err = rep.Member(m).Body(ctx, rep.vault, e.Body)
	return link, err
}
