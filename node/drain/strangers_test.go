package drain

import (
	"context"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/nodetest"
	"holdfast/node/release"
	"holdfast/p2p"
)

// namesRows is a member that names a holder for each row of a segment.
type namesRows struct {
	release.Placer
	vault *ledgertest.Vault
	me    ledgertest.Member
	rows  []ident.PublicKey
}

func (n namesRows) Placed(_ context.Context, vault ident.CID, nonce [16]byte, shards []ledger.ShardName) (ident.Signed, error) {
	p := ledger.Placed{Vault: vault, Charter: n.vault.Charter.CID(), Nonce: nonce, Operator: n.me.Operator.Public(), Clock: ledger.Millis(ledgertest.Start())}
	for _, s := range shards {
		p.Shards = append(p.Shards, ledger.PlacedShard{Segment: s.Segment, Index: s.Index, Node: n.rows[s.Index]})
	}
	return ledger.SignPlaced(n.me.Vote, p)
}

// A stranger and a liar are f+1 witnesses. They take the shard of each node that drains, and make room
// for it by letting the previous one fall back to its wiped holder.
func TestWordsAndALiarEndNoDrain(t *testing.T) {
	t.Parallel()
	d, _ := withOldShard(t) // shard 0 of a 2-of-4 code
	v := d.Vault
	b, c, liar, stranger := v.Members[1], v.Members[2], v.Members[3], ledgertest.NewMember("stranger")
	_, err := d.Stores().Member.Accept(v.Signed)
	must(t, err)
	v.Others = []ledgertest.Member{stranger}
	next := v.Next(func(c *ledger.Charter) {
		c.Members = append(c.Members, stranger.Listed())
		slices.SortFunc(c.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	})
	must(t, d.Stores().Member.Adopt(v.ID(), v.Succeed(v.OwnerLane(), next, false)))

	at := func(m ledgertest.Member) ident.PublicKey { return m.Node.Public() }
	borrowed := ledgertest.Key("borrowed").Public()
	operators := map[ident.PublicKey]ident.PublicKey{keeps: d.Me.Operator.Public(), wiped: b.Operator.Public(), borrowed: liar.Operator.Public()}
	for _, m := range v.Members {
		operators[at(m)] = m.Operator.Public()
	}
	d.Greet = func(_ context.Context, node ident.PublicKey) (p2p.Node, error) {
		if node == silent {
			return p2p.Node{}, nodetest.ErrNoAnswer
		}
		return p2p.Node{State: p2p.Serving, Certificate: ledger.NodeCertificate{Operator: operators[node]}}, nil
	}
	for _, c := range []struct {
		name string
		rows []ident.PublicKey
		done bool
	}{
		{"the stranger takes its share", []ident.PublicKey{at(stranger), at(b), at(c), at(liar)}, true},
		{"a holder is down, and the stranger has nothing", []ident.PublicKey{keeps, silent, at(c), at(liar)}, true},
		{"the previous shard fell back to a wiped node", []ident.PublicKey{at(stranger), wiped, at(c), at(liar)}, false},
		{"the liar takes it", []ident.PublicKey{at(liar), wiped, at(c), at(stranger)}, false},
		{"an earlier stranger has the previous shard", []ident.PublicKey{at(stranger), removed, at(c), at(liar)}, false},
		{"the liar has certified that stranger's node", []ident.PublicKey{at(stranger), borrowed, at(c), at(liar)}, false},
	} {
		d.Members = func(node ident.PublicKey) release.Placer {
			i := slices.IndexFunc(v.Members, func(m ledgertest.Member) bool { return at(m) == node })
			return namesRows{vault: v, me: v.Members[i], rows: c.rows}
		}
		d.drain(time.Time{})
		d.look(t)
		d.drain(d.Clock.Now())
		if got := d.look(t); got.Done != c.done || (got.Unconfirmed == 0) != c.done {
			t.Errorf("%s: done %v, %d unconfirmed: %s", c.name, got.Done, got.Unconfirmed, got.Waits)
		}
	}
}
