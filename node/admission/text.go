package admission

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/p2p/network"
)

// InList returns the overview in the names of a closed network's list, which decides who counts as removed.
// A node chooses the name in its certificate itself.
func (o Overview) InList(l *network.List) Overview {
	isRemoved := func(key ident.PublicKey) bool {
		p, _ := l.Participant(key)
		return p.State == network.Removed
	}
	labelled := func(list []Operator) []Operator {
		list = slices.Clone(list)
		for i, op := range list {
			if p, ok := l.Participant(op.Key); ok {
				list[i].Name = p.Label
			}
		}
		return list
	}
	o.Deciders = labelled(o.Deciders)
	o.Unseated = slices.DeleteFunc(labelled(o.Unseated), func(op Operator) bool { return isRemoved(op.Key) })
	o.Waiting = slices.DeleteFunc(slices.Clone(o.Waiting), func(w Waiting) bool { return isRemoved(w.Server.Operator) })
	o.Removals = slices.DeleteFunc(slices.Clone(o.Removals), func(r Removal) bool { return !isRemoved(r.Key) })
	for i, r := range o.Removals {
		p, _ := l.Participant(r.Key)
		o.Removals[i].Name = p.Label
		o.Removals[i].Missing = labelled(r.Missing)
	}
	o.Due = slices.Clone(o.Due)
	for i, s := range o.Due {
		if p, ok := l.Participant(s.Operator); ok {
			o.Due[i].Name = p.Label
		}
		if p, ok := l.Participant(s.By); ok {
			o.Due[i].ByName = p.Label
		}
	}
	for i := range o.Waiting {
		w := &o.Waiting[i]
		w.AdmittedBy, w.Missing = labelled(w.AdmittedBy), labelled(w.Missing)
		if p, ok := l.Participant(w.Server.Operator); ok {
			w.Server.Name, w.Ref = p.Label, refOf(p)
		}
	}
	return o
}

// refOf returns what names a participant, and only that one, in a command.
func refOf(p network.Participant) string {
	if p.Label == p.Name {
		return p.Name
	}
	return p.Fingerprint()
}

// Of returns what an operator's server waits for.
func (o Overview) Of(operator ident.PublicKey) (Waiting, bool) {
	i := slices.IndexFunc(o.Waiting, func(w Waiting) bool { return w.Server.Operator == operator })
	if i < 0 {
		return Waiting{}, false
	}
	return o.Waiting[i], true
}

// Awaits reports whether a vault lacks an operator's admission of the server.
func (w Waiting) Awaits(operator ident.PublicKey) bool {
	return slices.ContainsFunc(w.Missing, func(op Operator) bool { return op.Key == operator })
}

// Text says whose admission is missing.
func (w Waiting) Text() string {
	subject, effect := w.Server.Name, "use it"
	switch w.Purpose {
	case ToChangeZone:
		subject = "the new zone " + visible.Name(w.Server.Zone) + " of " + subject
	case ToVote:
		subject = "the other server of " + subject
		effect = "give it a vote"
	case ToEnter:
	}
	if w.Lacking == 0 {
		return fmt.Sprintf("%s is admitted, and %s will take it in", subject, prose.Plural(w.Vaults, "vault"))
	}
	return fmt.Sprintf("%s needs %s before %s can %s; missing: %s",
		subject, prose.Plural(w.Needed, "more admission"), prose.Plural(w.Lacking, "vault"), effect, Names(w.Missing))
}

// Names lists operators for people.
func Names(list []Operator) string {
	names := make([]string, len(list))
	for i, op := range list {
		names[i] = op.Name + prose.Mark(op.Silent, " (does not answer)")
	}
	return strings.Join(names, ", ")
}

// SameFingerprint reports whether two fingerprints differ only in case, or in what people write between the groups.
func SameFingerprint(a, b string) bool {
	letters := strings.NewReplacer("-", "", " ", "")
	return strings.EqualFold(letters.Replace(typed.Plain(a)), letters.Replace(typed.Plain(b)))
}
