package mailer

import (
	"context"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds when a guardian hears that she depends on one member for her mail. New members lack her address,
// and in a vault that follows its operators they come without a word from the owner.
//
// SPEC: After each charter that the members have made, a member asks the others whom they would write to, and tells a guardian once if it is the only one.

const othersWait = 5 * time.Second

// otherWriters is whom the other members of a charter would write to. The zero value says nothing.
type otherWriters struct {
	charter ident.CID
	told    map[ident.PublicKey]bool // nil if too few have answered
	asked   time.Time
}

func (o otherWriters) lack(guardian ident.PublicKey) bool { return o.told != nil && !o.told[guardian] }

// otherWritersOf asks once for each charter, and again after a day if too few have answered. Before may be nil.
func (m *Mailer) otherWritersOf(ctx context.Context, ch ledger.Charter, before *look, now time.Time) otherWriters {
	if m.AskTold == nil || !ch.ByMembers() || len(ch.Guardians) == 0 {
		return otherWriters{}
	}
	if before != nil && before.others.charter == ch.CID() {
		if before.others.told != nil || now.Sub(before.others.asked).Abs() < day {
			return before.others
		}
	}
	ctx, cancel := context.WithTimeout(ctx, othersWait)
	defer cancel()
	type answer struct {
		told []ident.PublicKey
		err  error
	}
	told, answered := map[ident.PublicKey]bool{}, 0
	for _, a := range fan.Map(ch.Members, fan.All, func(other ledger.Member) answer {
		if other.Node == m.Node {
			return answer{}
		}
		offer, err := m.AskTold(ctx, other.Node, ch.ID())
		return answer{offer.Told, err}
	}) {
		if a.err == nil {
			answered++
		}
		for _, guardian := range a.told {
			told[guardian] = true
		}
	}
	if answered < ch.Quorum() { // this node may be the one that is cut off
		told = nil
	}
	return otherWriters{ch.CID(), told, now}
}
