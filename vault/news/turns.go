package news

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"holdfast/internal/ident"
)

// memberShare is how many news one member's word sends over a route in one delivery.
const memberShare = 64

// source is what news take turns by. The zero value stands for all that are proved and over.
type source struct {
	member  ident.PublicKey // that shows a request which may be invented
	subject string          // of other open news
}

func (n News) sources() (all []source) {
	if n.Case != nil {
		for _, member := range n.Case.OnlyShownBy() {
			all = append(all, source{member: member})
		}
	}
	switch {
	case len(all) > 0:
		return all
	case !n.Open:
		return []source{{}}
	case n.Case != nil:
		return []source{{subject: n.Case.ID()}}
	}
	return []source{{subject: n.ID}}
}

// inTurns orders news for a route that may take only a few, and splits off those that wait for the next delivery.
// The owner's key chooses the dates of requests, and can have new requests or releases in every look. So each
// source gets a turn before any gets another, in an order that cannot be foreseen.
//
// SPEC: A watcher passes news on in turns by request, or by member if at most l members show the request.
func inTurns(list []News) (now, later []News) {
	type queued struct {
		News
		turn, lot int
	}
	var due []queued
	turns, lots := map[source]int{{}: 1}, map[source]int{{}: math.MaxInt} // what is over lets a reminder go first
	for _, n := range mixed(list) {
		q, shared := queued{News: n, turn: math.MaxInt}, false
		for _, s := range n.sources() {
			if _, drawn := lots[s]; !drawn {
				lots[s] = rand.Int()
			}
			if turns[s] < q.turn {
				q.turn, q.lot, shared = turns[s], lots[s], s.member != ident.PublicKey{}
			}
			turns[s]++
		}
		if shared && q.turn >= memberShare {
			later = append(later, n)
		} else {
			due = append(due, q)
		}
	}
	slices.SortFunc(due, func(a, b queued) int { return cmp.Or(cmp.Compare(a.turn, b.turn), cmp.Compare(a.lot, b.lot)) })
	for _, q := range due {
		now = append(now, q.News)
	}
	return now, later
}

// mixed shuffles the open news of requests that few members show: an honest one takes later decoys too.
func mixed(list []News) []News {
	var few, rest []News
	for _, n := range list {
		if n.Open && n.Case != nil && len(n.Case.OnlyShownBy()) > 0 {
			few = append(few, n)
		} else {
			rest = append(rest, n)
		}
	}
	rand.Shuffle(len(few), func(i, j int) { few[i], few[j] = few[j], few[i] })
	return append(few, rest...)
}
