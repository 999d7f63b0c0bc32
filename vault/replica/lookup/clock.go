package lookup

import (
	"time"

	"holdfast/ledger"
	"holdfast/p2p"
)

// JudgedBy returns the time by the clocks of nodes, where most of those that count say that
// this machine's own is wrong: for who has not spoken to members yet. Each operator counts
// once.
func JudgedBy(own time.Time, nodes []p2p.Node, counts func(ledger.NodeCertificate) bool) time.Time {
	return own.Add(ledger.AgreedOffset(skews(nodes, counts)))
}

// VouchedBy is JudgedBy the members in force, of which those that may lie cannot set the time alone.
func VouchedBy(own time.Time, nodes []p2p.Node, c ledger.Chain) time.Time {
	return own.Add(ledger.VouchedOffset(skews(nodes, MemberOf(c.Current())), c.Liars()))
}

func skews(nodes []p2p.Node, counts func(ledger.NodeCertificate) bool) []time.Duration {
	ahead := map[string]time.Duration{}
	for _, n := range nodes {
		if counts(n.Certificate) && !n.Seen.IsZero() {
			ahead[n.Certificate.Operator.String()] = n.Skew
		}
	}
	var all []time.Duration
	for _, d := range ahead {
		all = append(all, d)
	}
	return all
}

// MemberOf reports whether a certificate is that of a member's node.
func MemberOf(c ledger.Charter) func(ledger.NodeCertificate) bool {
	return func(cert ledger.NodeCertificate) bool {
		_, is := c.MemberByNode(cert.Node)
		return is
	}
}

// AnyNode makes JudgedBy count every node.
func AnyNode(ledger.NodeCertificate) bool { return true }
