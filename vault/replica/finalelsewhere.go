package replica

import (
	"context"
	"fmt"

	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/replica/history"
)

// MakeFinal has a quorum hold a lane up to a certified entry of another device, and acknowledge that entry. Until
// then its device may replace it, and the numbers of its segments would mean others.
//
// SPEC: Before a writer names an entry of another lane in `upto`, it collects q acks for it.
func (rep *Replica) MakeFinal(ctx context.Context, l history.Link) error {
	if l.Entry.Charter != rep.charter.CID() { // the charter in force starts from it
		return nil
	}
	encoded, err := rep.encodedLink(ctx, l)
	if err != nil {
		return err
	}
	link, err := ledger.ParseLink(encoded)
	if err != nil {
		return err
	}
	quorum := rep.charter.Quorum()
	wait := poll.Wait{Enough: quorum, Grace: poll.AskGrace, Limit: poll.WriteLimit}
	answers := poll.Gather(ctx, rep.charter.Members, wait, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		if err := rep.Driver().BringUp(ctx, m, l.Entry.Lane); err != nil {
			return struct{}{}, err
		}
		return struct{}{}, rep.askAck(ctx, m, l, link.Cert)
	})
	if acks := poll.Succeeded(answers); acks < quorum {
		return fmt.Errorf("make entry %.8s final: %w", l.CID.Hex(), poll.TooFew(answers, acks, quorum))
	}
	return nil
}

func (rep *Replica) askAck(ctx context.Context, m ledger.Member, l history.Link, cert []byte) error {
	signed, err := rep.Member(m).Certify(ctx, rep.vault, cert)
	if err != nil {
		return err
	}
	c, err := ledger.ParseCertificate(cert)
	if err != nil {
		return err
	}
	a, err := ledger.VerifyAck(signed, rep.charter)
	if err == nil && (a.Operator != m.Operator || a.Entry != l.CID || a.Attempt != c.Attempt) {
		err = fmt.Errorf("ack of %s: %w", m.Name, poll.ErrFork)
	}
	return err
}
