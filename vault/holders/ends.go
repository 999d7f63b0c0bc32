package holders

import (
	"cmp"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/notice/eviction"
)

// EndKind is what sort of thing runs out.
type EndKind string

// The kinds of ends.
const (
	EndCertificate EndKind = "certificate" // of an operator's node
	EndAllowance   EndKind = "allowance"   // of the vault on an operator's node
	EndGrant       EndKind = "grant"       // of a device
	EndDeparture   EndKind = "departure"   // of an operator; it has no time
	EndEviction    EndKind = "eviction"    // of the vault from an operator's node; it is over once the operator has confirmed
)

// End is something that a vault's backups rest on, and of whose end notice is due: see ledger.NoticeDue.
type End struct {
	Kind EndKind
	Key  ident.PublicKey // of the operator or the device
	Name string
	At   time.Time
	Over bool

	Remedy *Remedy // of a departure; all departures of a vault share one

	NoQuorum bool // too few members answer for a change of the vault
}

// NewEnd returns an end as seen at now, and whether notice of it is due.
func NewEnd(kind EndKind, key ident.PublicKey, name string, at, now time.Time) (End, bool) {
	return End{Kind: kind, Key: key, Name: name, At: at, Over: !now.Before(at)}, ledger.NoticeDue(at, now)
}

// EvictionEnd returns the end that a node's notice announces. Its date is the node's claim, so it is kept
// within what a notice allows.
func EvictionEnd(operator ledger.Member, n eviction.Notice, now time.Time) End {
	e := End{Kind: EndEviction, Key: operator.Operator, Name: operator.Name, At: n.End(), Over: n.Evicted}
	earliest, latest := now, now.Add(ledger.Notice)
	if e.Over {
		earliest, latest = time.Time{}, now
	}
	switch {
	case e.At.Before(earliest):
		e.At = earliest
	case e.At.After(latest):
		e.At = latest
	}
	return e
}

// InService returns those of some nodes that have answered and could be given a vault's shards.
// A node that drains is meant to take nothing more.
func InService(ch ledger.Charter, nodes []p2p.Node) []p2p.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n p2p.Node) bool {
		return n.Seen.IsZero() || n.State == p2p.Draining || !ch.Admits(n.Certificate.Operator)
	})
}

// CertificateEnds lists the operators that have to renew the certificate of a node in service.
func CertificateEnds(ch ledger.Charter, nodes []p2p.Node, now time.Time) (all []End) {
	for _, n := range InService(ch, nodes) {
		c := n.Certificate
		if e, due := NewEnd(EndCertificate, c.Operator, NameIn(ch, c), ledger.Time(c.Expires), now); due {
			all = append(all, e)
		}
	}
	return Earliest(all)
}

// NameIn returns what a vault's people call the operator of a certificate.
func NameIn(ch ledger.Charter, c ledger.NodeCertificate) string {
	if m, ok := ch.Member(c.Operator); ok {
		return m.Name
	}
	if meansAnother(ch, c.Name) {
		return c.Operator.Short()
	}
	return c.Name
}

// Earliest sorts ends by time, and keeps the first of each kind for each operator or device.
func Earliest(all []End) []End {
	slices.SortFunc(all, func(a, b End) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Kind, b.Kind), a.Key.Compare(b.Key))
	})
	seen := map[End]bool{}
	return slices.DeleteFunc(all, func(e End) bool {
		of := End{Kind: e.Kind, Key: e.Key}
		again := seen[of]
		seen[of] = true
		return again
	})
}
