package network

import (
	"cmp"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// view is what follows from a list's records and removals, whatever their order.
type view struct {
	participants []*Participant
	byKey        map[ident.PublicKey]*Participant
	byNode       map[ident.PublicKey]*Participant
	byOwner      map[ident.PublicKey]*Participant
	admissions   map[ident.PublicKey][]*record // by signer, the earliest first

	encoded func() []byte
	digest  func() ident.CID
}

// judged completes a list that is not shared yet.
func (l *List) judged() *List {
	l.records = slices.DeleteFunc(l.records, func(r *record) bool { return !l.held[r.id] })
	l.view = view{
		byKey: map[ident.PublicKey]*Participant{}, byNode: map[ident.PublicKey]*Participant{},
		byOwner: map[ident.PublicKey]*Participant{}, admissions: map[ident.PublicKey][]*record{},
		encoded: sync.OnceValue(func() []byte { return wire.MustEncode(Contents{version, l.Records(), l.Removals()}) }),
		digest:  sync.OnceValue(l.sum),
	}
	sorted := slices.SortedFunc(slices.Values(l.records), func(a, b *record) int {
		return cmp.Or(cmp.Compare(a.time, b.time), a.id.Compare(b.id))
	})
	for _, r := range sorted {
		if r.kind == kindAdmission {
			l.admissions[r.by] = append(l.admissions[r.by], r)
		}
	}
	l.walkValid()
	for _, r := range sorted {
		l.noteNode(r)
	}
	l.noteStates()
	for _, r := range sorted {
		l.noteWord(r)
	}
	return l
}

// walkValid lists the participants that valid admissions lead to, from the founder on.
//
// SPEC: An admission is valid if its signer is validly admitted as an operator, and either is not
// removed or has the admission among those that are kept.
func (l *List) walkValid() {
	for queue := []*record{l.records[0]}; len(queue) > 0; queue = queue[1:] {
		r := queue[0]
		p := l.entered(r, Current)
		if p.Quota != 0 && (r.quota == 0 || r.quota > p.Quota) {
			p.Quota = r.quota
		}
		if r.admitted.Node.IsZero() || p.Operator {
			continue
		}
		p.Operator, p.Quota = true, 0
		keep, removed := l.removed[p.Key]
		for _, next := range l.admissions[p.Key] {
			if !removed || slices.Contains(keep, next.id) {
				queue = append(queue, next)
			}
		}
	}
}

// entered returns the participant that a record admits. The first such record describes it.
func (l *List) entered(r *record, s State) *Participant {
	p := l.byKey[r.admitted.Key]
	if p == nil {
		p = &Participant{
			Key: r.admitted.Key, Name: r.admitted.Name, State: s, Void: s == Removed,
			InvitedBy: r.by, Since: ledger.Time(r.time), Quota: r.quota,
		}
		l.participants, l.byKey[p.Key] = append(l.participants, p), p
	}
	return p
}

// noteNode adds an admission's node, and its participant if only void admissions name it.
func (l *List) noteNode(r *record) {
	if r.admitted.Key.IsZero() {
		return
	}
	p, node := l.entered(r, Removed), r.admitted.Node
	if !node.IsZero() && (p.Operator || p.Void) && !slices.Contains(p.Nodes, node) {
		p.Operator, p.Quota, p.Nodes = true, 0, append(p.Nodes, node)
	}
}

// noteStates sets states and labels.
//
// SPEC: An operator has departed while all its nodes say that they leave.
func (l *List) noteStates() {
	named := map[string]int{}
	for _, p := range l.participants {
		named[typed.Place(p.Name)]++
	}
	for _, p := range l.participants {
		stays := func(node ident.PublicKey) bool { return !l.Leaving(p.Key, node) }
		if _, removed := l.removed[p.Key]; removed || p.Void {
			p.State = Removed
		} else if p.Operator && !slices.ContainsFunc(p.Nodes, stays) {
			p.State = Departed
		}
		if p.Label = p.Name; named[typed.Place(p.Name)] > 1 {
			p.Label += " (" + p.Fingerprint() + ")"
		}
		for _, node := range p.Nodes {
			if other := l.byNode[node]; other == nil || other.State == Removed {
				l.byNode[node] = p
			}
		}
	}
}

// noteWord counts a vote or a claim.
func (l *List) noteWord(r *record) {
	switch by := l.byKey[r.by]; {
	case r.kind == kindVote && r.yes && by.Votes():
		target := l.byKey[r.subject]
		target.Against = append(target.Against, by.Key)
	case r.kind == kindClaim:
		if other := l.byOwner[r.subject]; other == nil || by.offersMore(other) {
			l.byOwner[r.subject] = by
		}
	}
}
