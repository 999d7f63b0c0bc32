//go:build slow

package follow

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/p2p"
	"holdfast/p2p/network"
)

// street is a vault with the code 2/4, and its network. Members are called m0, m1 and so on.
type street struct{ Facts }

func newStreet(t *testing.T, members int, alter ...func(*ledger.Charter)) *street {
	t.Helper()
	v := ledgertest.NewVault("shop", members).Change("shop", func(c *ledger.Charter) {
		c.Code = ledger.Code{K: 2, N: 4}
		for _, f := range alter {
			f(c)
		}
	})
	chain, err := ledger.NewChain(v.Signed)
	if err != nil {
		t.Fatal(err)
	}
	s := &street{Facts{Chain: chain, Now: ledgertest.Start()}}
	for i, m := range v.Members {
		s.add(fmt.Sprint("m", i), m)
	}
	return s
}

func (s *street) add(name string, m ledgertest.Member) {
	s.Participants = append(s.Participants, network.Participant{Key: m.Operator.Public(), Name: name, Operator: true, State: network.Current, Since: s.Now.Add(time.Hour)})
	s.Nodes = append(s.Nodes, p2p.Node{Certificate: m.Describe(), Seen: s.Now, Space: 1, State: p2p.Serving})
}

// happen applies events such as "joins:a" or "leaves:m0".
func (s *street) happen(events string) {
	for event := range strings.FieldsSeq(events) {
		verb, name, _ := strings.Cut(event, ":")
		if verb == "joins" {
			s.add(name, ledgertest.NewMember(name))
			continue
		}
		p := &s.Participants[slices.IndexFunc(s.Participants, func(p network.Participant) bool { return p.Name == name })]
		n := &s.Nodes[slices.IndexFunc(s.Nodes, func(n p2p.Node) bool { return n.Certificate.Operator == p.Key })]
		switch verb {
		case "leaves":
			p.State, n.State = network.Departed, p2p.Draining
		case "removed":
			p.State = network.Removed
		case "gone":
			s.Gone, n.Space = append(s.Gone, n.Certificate.Node), 0
		case "silent":
			s.Silent, n.Space = append(s.Silent, n.Certificate.Node), 0
		case "self":
			s.Self = p.Key
		case "votes": // for the removal of seat-1
			seat := &s.Participants[slices.IndexFunc(s.Participants, func(p network.Participant) bool { return p.Name == "seat-1" })]
			seat.Against = append(seat.Against, p.Key)
		case "full":
			n.Space = 0
		case "early":
			p.Since = s.Now.Add(-time.Hour)
		case "declined":
			s.Declined = append(s.Declined, p.Key)
		case "missed":
			s.Missed = append(s.Missed, p.Key)
		case "accepted":
			s.Accepted = append(s.Accepted, p.Key)
		case "lost":
			s.Lost = append(s.Lost, p.Key)
		case "second", "moves":
			second := *n
			second.Certificate.Node = ledgertest.Key("second node").Public()
			if verb == "moves" {
				n.State = p2p.Draining
			}
			s.Nodes = append(s.Nodes, second)
		}
	}
}

func summary(p Plan) string {
	var steps []string
	for _, s := range p.Steps {
		steps = append(steps, strings.Join(strings.Fields(fmt.Sprint(s.Name, " ", s.Action, " ", s.With.Name, " ", s.Outcome)), " "))
	}
	if p.Waits {
		steps = append(steps, "waits")
	}
	return strings.Join(steps, "; ")
}

func holder(c *ledger.Charter) {
	c.Admitted = []ident.PublicKey{ledgertest.NewMember("h").Operator.Public()}
}

func guarded(c *ledger.Charter) {
	ledgertest.Guardians(3, 2)(c)
	c.V, c.GuardedMembers = ledger.CharterV2, true
}

func TestPlan(t *testing.T) {
	type alter = []func(*ledger.Charter)
	guardians := alter{ledgertest.Guardians(3, 2)}
	for _, c := range []struct {
		members      int
		alter        alter
		events, want string
	}{
		{4, nil, "", ""},
		{4, nil, "second:m0", ""},
		{4, nil, "joins:a", "a admit included"},
		{4, nil, "joins:a joins:b", "a admit included; b admit needs_guardians"},
		{4, guardians, "joins:a joins:b", "a admit included; b admit later"},
		{4, nil, "joins:a full:a", "a unusable"},
		{4, nil, "joins:a early:a", "a declined"},
		{4, nil, "joins:a early:a accepted:a", "a admit included"},
		{4, nil, "joins:a early:a missed:a", "a admit included"},
		{4, nil, "joins:a early:a missed:a declined:a", "a declined"},
		{4, nil, "joins:a leaves:a", ""},
		{4, nil, "leaves:m0", "m0 needs_operator"},
		{4, guardians, "leaves:m0", "m0 needs_operator"},
		{5, nil, "leaves:m0", "m0 remove included"},
		{5, nil, "leaves:m0 leaves:m1", "m0 needs_operator; m1 needs_operator"},
		{5, nil, "leaves:m0 joins:a", "m0 replace a included"},
		{5, alter{guarded}, "leaves:m0 joins:a", "m0 replace a included; waits"},
		{4, nil, "leaves:m0 joins:a declined:a", "m0 needs_operator; a declined"},
		{4, nil, "leaves:m0 leaves:m1 joins:a joins:b", "m0 replace a included; m1 replace b needs_guardians; b admit needs_guardians"},
		{4, guardians, "leaves:m0 leaves:m1 joins:a joins:b", "m0 replace a included; m1 replace b later"},
		{4, nil, "removed:m0 gone:m1 joins:a", "m1 replace a included; m0 needs_operator"},
		{4, nil, "removed:m0 declined:m0 joins:a", "m0 declined; a admit included"},
		{5, nil, "gone:m0", "m0 needs_operator"},
		{4, nil, "moves:m0 joins:a", "m0 move included; a admit included"},
		{4, nil, "lost:m0", "m0 renew included"},
		{4, nil, "lost:m0 leaves:m0 joins:a", "m0 replace a included"},
		{4, alter{guarded}, "lost:m0 joins:a", "m0 renew included; a admit later"},
		{4, alter{holder}, "joins:h leaves:m0", "m0 replace h included"},
		{4, alter{holder}, "joins:h leaves:h", "h remove included"},
		{4, alter{holder}, "joins:h leaves:h joins:a", "h replace a included"},
	} {
		s := newStreet(t, c.members, c.alter...)
		s.happen(c.events)
		if got := summary(s.Plan()); got != c.want {
			t.Errorf("%d members, %s:\n got %s\nwant %s", c.members, c.events, got, c.want)
		}
	}
}

func TestArrivalDoesNotVoidTheRequestForADeparture(t *testing.T) {
	s := newStreet(t, 7, guarded)
	s.happen("leaves:m0 joins:a")
	first := planner{Facts: s.Facts}
	s.Requested = []ledger.Charter{first.after(s.Plan().Steps)}
	s.happen("joins:b")
	if got, want := summary(s.Plan()), "m0 replace a included; b admit later; waits"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestOpenItemsAndUrgency(t *testing.T) {
	s := newStreet(t, 5)
	s.happen("joins:a joins:b declined:b lost:m3 leaves:m2 removed:m1 declined:m1 gone:m0 declined:m0")
	var got []string
	for _, i := range s.Open() {
		got = append(got, fmt.Sprint(i.Name, " ", i.Kind, " ", i.Urgent))
	}
	if want := []string{"m0 gone true", "m2 leaves true", "m3 renew true", "a arrives false"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Whatever happens, the change can pass, waits as announced, does not thin the vault, and touches only operators that are due.
func TestPlanIsSound(t *testing.T) {
	r := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	var streets []*street
	for _, alter := range []func(*ledger.Charter){holder, ledgertest.Guardians(3, 2), guarded} {
		for _, members := range []int{4, 5, 7} {
			s := newStreet(t, members, alter)
			s.happen("joins:h joins:a joins:b")
			streets = append(streets, s)
		}
	}
	verbs := strings.Fields("leaves leaves removed gone full declined lost moves")
	for range 300 {
		s, events := *streets[r.IntN(len(streets))], ""
		s.Participants, s.Nodes = slices.Clone(s.Participants), slices.Clone(s.Nodes)
		touched := map[ident.PublicKey]bool{}
		for _, i := range r.Perm(len(s.Participants))[:r.IntN(5)] {
			events += " " + verbs[r.IntN(len(verbs))] + ":" + s.Participants[i].Name
			touched[s.Participants[i].Key] = true
		}
		s.happen(events)
		plan, ch := s.Plan(), s.Chain.Current()
		next := (&planner{Facts: s.Facts}).after(slices.DeleteFunc(slices.Clone(plan.Steps), func(s Step) bool { return s.Outcome != Included }))
		w := s.Chain.Waiting(next, s.Now)
		if w.Check() != nil || w.Waits() != plan.Waits || next.Operators() < ch.Coded().N || next.Faults() < ch.Faults() || plan.Has(Later) && !plan.Has(Included) {
			t.Fatalf("%s: %s: %v", events, summary(plan), w.Why())
		}
		for _, p := range s.Participants {
			was, _ := ch.Member(p.Key)
			is, _ := next.Member(p.Key)
			drops := ch.Admits(p.Key) && !next.Admits(p.Key) || !was.Node.IsZero() && is.Node != was.Node
			if drops && !touched[p.Key] || !ch.Admits(p.Key) && next.Admits(p.Key) && (!p.Votes() || slices.Contains(s.Declined, p.Key)) {
				t.Fatalf("%s: %s changes %s", events, summary(plan), p.Name)
			}
		}
	}
}
