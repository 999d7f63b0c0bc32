package network

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
)

// State says whether a participant still takes part.
type State string

// The states of a participant.
const (
	Current  State = "current"
	Departed State = "departed" // an operator that drains; its own vaults go on storing
	Removed  State = "removed"
)

// Participant is an operator or a merchant. Its slices belong to the list.
type Participant struct {
	Key       ident.PublicKey // the operator key, or a merchant's pass
	Name      string          // not unique
	Label     string          // the name, with the fingerprint if another participant has it too
	Operator  bool
	State     State
	Void      bool            // removed, because its inviter was, and no voter knew of it
	InvitedBy ident.PublicKey // zero for the founder
	Since     time.Time       // by the inviter's clock
	Quota     int64           // a merchant's bytes on each node; 0 for no limit
	Nodes     []ident.PublicKey
	Against   []ident.PublicKey // the current operators that vote for its removal
}

// Fingerprint is the beginning of the key, for people to compare.
func (p Participant) Fingerprint() string { return p.Key.Short() }

// Votes reports whether p is a current operator: one that votes, invites and is offered to owners.
func (p Participant) Votes() bool { return p.Operator && p.State == Current }

// offersMore decides between two participants that claim one owner.
func (p Participant) offersMore(other *Participant) bool {
	if (p.State == Removed) != (other.State == Removed) {
		return other.State == Removed
	}
	return other.Quota != 0 && (p.Quota == 0 || p.Quota > other.Quota)
}

// Participants returns all that were ever admitted, the founder first.
func (l *List) Participants() []Participant {
	out := make([]Participant, len(l.participants))
	for i, p := range l.participants {
		out[i] = *p
	}
	return out
}

// Operators returns the current operators.
func (l *List) Operators() []Participant {
	return slices.DeleteFunc(l.Participants(), func(p Participant) bool { return !p.Votes() })
}

// Users returns the participants that are not removed, and whose claim of some owner counts.
func (l *List) Users() (users []Participant) {
	claims := map[*Participant]bool{}
	for _, p := range l.byOwner {
		claims[p] = true
	}
	for _, p := range l.participants {
		if claims[p] && p.State != Removed {
			users = append(users, *p)
		}
	}
	return users
}

// Nodes returns the nodes of all operators that are not removed.
func (l *List) Nodes() (out []ident.PublicKey) {
	for _, p := range l.participants {
		for _, node := range p.Nodes {
			if p.State != Removed && l.byNode[node] == p {
				out = append(out, node)
			}
		}
	}
	return out
}

// Participant returns the participant with a key, if it was ever admitted.
func (l *List) Participant(key ident.PublicKey) (Participant, bool) { return found(l.byKey[key]) }

// OfNode returns the operator of a node, if the node was ever admitted.
func (l *List) OfNode(node ident.PublicKey) (Participant, bool) { return found(l.byNode[node]) }

// OfOwner returns the participant that claims an owner's vaults. Of several it is one that is not
// removed, with the largest quota.
func (l *List) OfOwner(owner ident.PublicKey) (Participant, bool) { return found(l.byOwner[owner]) }

// Claims reports whether a participant has claimed an owner's vaults, whether or not its claim is the one that counts.
func (l *List) Claims(participant, owner ident.PublicKey) bool {
	return l.slots[slot{kind: kindClaim, by: participant, subject: owner}] != nil
}

func found(p *Participant) (Participant, bool) {
	if p == nil {
		return Participant{}, false
	}
	return *p, true
}

// Leaving reports whether an operator's node says that it leaves.
func (l *List) Leaving(operator, node ident.PublicKey) bool {
	r := l.slots[slot{kind: kindDeparture, by: operator, subject: node}]
	return r != nil && r.yes
}

// Named returns the participants with a name, in any letter case, that are not removed.
func (l *List) Named(name string) []Participant {
	return slices.DeleteFunc(l.Participants(), func(p Participant) bool {
		return p.State == Removed || typed.Place(p.Name) != typed.Place(name)
	})
}

// Find returns the participant that a person means by a key, a fingerprint, a name or a label.
// Keys go first, since a participant may choose another's fingerprint as its name.
func (l *List) Find(ref string) (Participant, error) {
	ref = typed.Plain(ref)
	for _, matches := range []func(p Participant) bool{
		func(p Participant) bool { return ref == p.Key.String() || ref == p.Fingerprint() },
		func(p Participant) bool { return ref == p.Name+" ("+p.Fingerprint()+")" },
		func(p Participant) bool {
			return p.State != Removed && typed.Place(typed.Plain(p.Name)) == typed.Place(ref)
		},
		func(p Participant) bool { return typed.Place(typed.Plain(p.Name)) == typed.Place(ref) },
	} {
		all := slices.DeleteFunc(l.Participants(), func(p Participant) bool { return !matches(p) })
		if len(all) == 1 {
			return all[0], nil
		}
		if len(all) > 1 {
			var prints []string
			for _, p := range all {
				prints = append(prints, p.Fingerprint())
			}
			return Participant{}, fmt.Errorf("%w: %.80q; give one of the fingerprints %s", ErrAmbiguous, ref, strings.Join(prints, ", "))
		}
	}
	return Participant{}, fmt.Errorf("%.80q is %w", ref, ErrStranger)
}
