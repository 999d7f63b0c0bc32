package denial

import (
	"slices"
	"strings"

	"holdfast/internal/prose"
)

// Operator is one whose node answers and refuses.
type Operator struct {
	Name   string `json:"name"`   // of the operator
	Reason string `json:"reason"` // that its node gives
}

// List has the operators that have refused one question.
type List []Operator

// With adds an operator if its error is a refusal, and it is not listed yet.
func (l List) With(name string, err error) List {
	if reason := Reason(err); reason != "" && !l.Has(name) {
		return append(slices.Clip(l), Operator{name, reason})
	}
	return l
}

// Has reports whether an operator has refused.
func (l List) Has(name string) bool {
	return slices.ContainsFunc(l, func(o Operator) bool { return o.Name == name })
}

// Among returns the refusals of some operators.
func (l List) Among(names ...string) (some List) {
	for _, o := range l {
		if slices.Contains(names, o.Name) {
			some = append(some, o)
		}
	}
	return some
}

// Others returns the names that are not listed.
func (l List) Others(names []string) []string { return slices.DeleteFunc(slices.Clone(names), l.Has) }

// String gives each reason once, with its operators. It is empty for an empty list.
func (l List) String() string {
	return l.ByReason(func(names []string, reason string) string {
		if len(names) == 1 {
			return names[0] + " answers but refuses: " + reason
		}
		return prose.Some(names) + " answer but refuse: " + reason
	})
}

// ByReason joins one clause for each reason.
func (l List) ByReason(clause func(names []string, reason string) string) string {
	names := map[string][]string{}
	var reasons, clauses []string
	for _, o := range l {
		if names[o.Reason] == nil {
			reasons = append(reasons, o.Reason)
		}
		names[o.Reason] = append(names[o.Reason], o.Name)
	}
	for _, reason := range reasons {
		slices.Sort(names[reason])
		clauses = append(clauses, clause(slices.Compact(names[reason]), reason))
	}
	return strings.Join(clauses, "; ")
}
