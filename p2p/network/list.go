package network

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"holdfast/internal/ident"
)

// SPEC: Each participant has 256 KiB for each kind of record, and each kind has 4 MiB.
const (
	roomOfOne  = 256 << 10
	roomOfKind = 4 << 20
)

// List is the records that one machine knows, and the removals that are final there. It never
// changes, so it is safe for concurrent use; methods return the next list.
type List struct {
	id      ident.CID
	name    string
	records []*record // each after those that it depends on
	held    map[ident.CID]bool
	slots   map[slot]*record
	signers map[signer]bool
	used    map[slot]int // bytes by kind, and by kind and participant
	removed map[ident.PublicKey][]ident.CID
	view
}

// signer is a key that may speak for a participant: a node's, or a pass.
type signer struct {
	participant, key ident.PublicKey
	pass             bool
}

func begin(founding ident.Signed) (*List, error) {
	r, name, err := parseFounding(founding)
	if err != nil {
		return nil, err
	}
	l := &List{
		id: r.id, name: name, held: map[ident.CID]bool{}, slots: map[slot]*record{}, signers: map[signer]bool{},
		used: map[slot]int{}, removed: map[ident.PublicKey][]ident.CID{},
	}
	l.put(r)
	return l.judged(), nil
}

// ID is the CID of the founding. Two networks may have one name, but never one ID.
func (l *List) ID() ident.CID { return l.id }

// Name is the network's name, as in its nodes' certificates.
func (l *List) Name() string { return l.name }

// Has reports whether the list holds a record.
func (l *List) Has(record ident.CID) bool { return l.held[record] }

// Records returns the records, each after those that it depends on.
func (l *List) Records() []ident.Signed {
	out := make([]ident.Signed, len(l.records))
	for i, r := range l.records {
		out[i] = r.signed
	}
	return out
}

// With returns the list with those records that are new, or l itself if none is. It skips those
// of unknown signers or versions, and those without room (ErrFull). It stops at a record that no
// honest peer sends (ErrRecord, ErrForeign). The list is usable whatever the error is.
//
// SPEC: A list drops no admission and no claim that it has taken.
func (l *List) With(records ...ident.Signed) (*List, error) {
	standing := map[ident.PublicKey]bool{}
	for _, p := range l.participants {
		standing[p.Key] = p.State != Removed
	}
	next, full := l, error(nil)
	for _, signed := range records {
		r, err := next.check(signed, standing)
		switch {
		case errors.Is(err, ErrFull):
			full = err
		case err != nil:
			return next.judgedIfNot(l), err
		case r != nil:
			if next == l {
				next = l.clone()
			}
			if _, known := standing[r.admitted.Key]; !known {
				standing[r.admitted.Key] = standing[r.by]
			}
			next.put(r)
		}
	}
	return next.judgedIfNot(l), full
}

// check returns a record if it is to be taken, and nil if it is to be skipped. Signatures come
// last, so that a stranger's records cost little.
func (l *List) check(signed ident.Signed, standing map[ident.PublicKey]bool) (*record, error) {
	if l.held[signed.CID()] {
		return nil, nil
	}
	r, err := parse(signed)
	switch {
	case errors.Is(err, errNewer):
		return nil, nil
	case err != nil:
		return nil, err
	case r.kind == kindFounding:
		return nil, ErrForeign
	case !l.signers[signer{r.by, r.key, r.kind == kindClaim}]:
		return nil, nil
	}
	if _, known := standing[r.subject]; r.kind == kindVote && !known {
		return nil, nil
	}
	growth := r.size()
	if old := l.slots[r.slot]; old != nil {
		if !r.replaces(old) {
			return nil, nil
		}
		growth -= old.size()
	}
	if !l.hasRoom(r, growth, standing[r.by]) {
		return nil, fmt.Errorf("%w: a %s of %s", ErrFull, r.kind, r.by.Short())
	}
	return r, l.verify(r)
}

// SPEC: Records of removed participants, and of those that only they have admitted, are taken only
// while their kind uses less than half of its room.
func (l *List) hasRoom(r *record, growth int, standing bool) bool {
	room := roomOfKind
	if !standing {
		room /= 2
	}
	return growth <= 0 || l.used[slot{kind: r.kind, by: r.by}]+growth <= roomOfOne && l.used[slot{kind: r.kind}]+growth <= room
}

func (l *List) put(r *record) {
	growth := r.size()
	if old := l.slots[r.slot]; old != nil {
		growth -= old.size()
		delete(l.held, old.id)
	}
	l.records, l.held[r.id], l.slots[r.slot] = append(l.records, r), true, r
	l.used[slot{kind: r.kind}] += growth
	l.used[slot{kind: r.kind, by: r.by}] += growth
	if a := r.admitted; !a.Key.IsZero() {
		l.signers[signer{a.Key, a.Pass, true}] = true
		if !a.Node.IsZero() {
			l.signers[signer{a.Key, a.Node, false}] = true
		}
	}
}

// clone returns a copy to be changed, and then judged.
func (l *List) clone() *List {
	return &List{
		id: l.id, name: l.name, records: slices.Clone(l.records), held: maps.Clone(l.held), slots: maps.Clone(l.slots),
		signers: maps.Clone(l.signers), used: maps.Clone(l.used), removed: maps.Clone(l.removed),
	}
}

func (l *List) judgedIfNot(unchanged *List) *List {
	if l == unchanged {
		return l
	}
	return l.judged()
}

// Admits reports whether the list has an admission with all keys of an applicant.
func (l *List) Admits(a Applicant) bool {
	return l.signers[signer{a.Key, a.Pass, true}] && (a.Node.IsZero() || l.signers[signer{a.Key, a.Node, false}])
}
