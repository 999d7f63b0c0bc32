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

// source is what news take turns by.
type source struct {
	member  ident.PublicKey // that shows a request or release which may be invented
	subject string          // of other open news
	over    NewsKind        // of the rest
}

// onlyFrom returns the members on whose word alone something is news, if all of them may lie.
func (n News) onlyFrom() []ident.PublicKey {
	if len(n.namers) > 0 || n.Case == nil {
		return n.namers
	}
	return n.Case.OnlyShownBy()
}

func (n News) sources() (all []source) {
	for _, member := range n.onlyFrom() {
		all = append(all, source{member: member})
	}
	switch {
	case len(all) > 0:
		return all
	case !n.Open:
		return []source{{over: n.Kind}}
	case n.Case != nil:
		return []source{{subject: n.Case.ID()}}
	}
	return []source{{subject: string(n.Kind)}} // drill alarms, of which devices can report thousands in every look
}

// inTurns orders news for a route that may take only a few, and splits off those that wait for the next delivery.
// The owner's key chooses the dates of requests, and can have new requests or releases in every look. So each
// source gets a turn before any gets another, in an order that cannot be foreseen.
//
// SPEC: A watcher passes news on in turns by request, or by member if at most l members show the request or uncertified release.
func inTurns(list []News) (now, later []News) {
	type queued struct {
		News
		turn, lot int
	}
	var due []queued
	turns, lots := map[source]int{}, map[source]int{}
	for _, n := range mixed(list) {
		q, shared := queued{News: n, turn: math.MaxInt}, false
		for _, s := range n.sources() {
			if _, drawn := lots[s]; !drawn && s.over != "" {
				turns[s], lots[s] = 1, math.MaxInt // what is over lets a reminder go first
			} else if !drawn {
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
	slices.SortStableFunc(due, func(a, b queued) int { return cmp.Or(cmp.Compare(a.turn, b.turn), cmp.Compare(a.lot, b.lot)) })
	for _, q := range due {
		now = append(now, q.News)
	}
	return now, later
}

// mixed shuffles the open news that few members show: an honest one takes later decoys too. So it does with drill alarms.
// Other reminders go before later releases of their request.
func mixed(list []News) []News {
	var few, reminders, rest []News
	for _, n := range list {
		switch {
		case n.Open && (n.Case == nil || len(n.onlyFrom()) > 0):
			few = append(few, n)
		case n.Kind == NewsLastLook:
			reminders = append(reminders, n)
		default:
			rest = append(rest, n)
		}
	}
	rand.Shuffle(len(few), func(i, j int) { few[i], few[j] = few[j], few[i] })
	return slices.Concat(few, reminders, rest)
}
