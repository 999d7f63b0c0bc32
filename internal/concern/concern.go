package concern

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"holdfast/internal/remedy"
)

// Kind says what sort of thing is wrong. It is the kind of a message on a route, so a released one keeps its
// text. It has no spaces. The package that finds a concern declares its kind.
type Kind string

// Severity says how soon a concern needs a person.
type Severity string

// The severities, from the least.
const (
	Note     Severity = "note"     // a standing risk: a route is told once, and no exit code changes
	Warning  Severity = "warning"  // needs a person within days: a route is reminded every week
	Critical Severity = "critical" // needs a person now: a route is reminded every day
)

// Patience is how long a machine may be away before a route is told. A computer that is off for a night needs no person.
const Patience = 24 * time.Hour

// Concern is one thing that needs a person. Many failures with one cause are one concern.
type Concern struct {
	Kind     Kind     `json:"kind"`           // of the concern
	Key      string   `json:"key,omitempty"`  // which one of its kind, such as a bucket's name; the same for as long as it lasts
	Severity Severity `json:"severity"`       // how urgent it is
	Subject  string   `json:"subject"`        // what has happened, in the owner's words
	Next     string   `json:"next,omitempty"` // a step that works in this state

	Remedies remedy.Plan `json:"remedies,omitempty"` // the steps that next words

	// Brief is a shorter Subject, for a summary. Most concerns have none.
	Brief string `json:"-"`
	// Wait is how long it must last before a route is told. It is zero for what is proven, and Patience for an
	// absence, which may end by itself. A person who asks is told at once.
	Wait time.Duration `json:"-"`
	// Daily marks a note that is news. A route gets all news together, in at most one message a day.
	Daily bool `json:"-"`
	// Occasion is that of a notify.Condition. It is empty for a fault that simply lasts.
	Occasion string `json:"-"`
}

// With returns the concern with some remedies as its next step.
func (c Concern) With(remedies ...remedy.Remedy) Concern {
	c.Remedies = remedy.Plan(remedies).Ordered()
	c.Next = c.Remedies.String()
	return c
}

// Plan returns the remedies that Next words. A step that has only words is one remedy without a kind.
func (c Concern) Plan() remedy.Plan {
	if c.Remedies.String() == c.Next {
		return slices.Clone(c.Remedies)
	}
	return remedy.Plan{{Text: c.Next}}.Ordered()
}

// Each returns the concern with a change to each command of its next step.
func (c Concern) Each(change func(remedy.Command) remedy.Command) Concern {
	return c.With(c.Plan().Each(change)...)
}

// nextSeparator stands between a subject and its next step.
const nextSeparator = "; next: "

// String returns the subject and the next step.
func (c Concern) String() string { return c.Sentence().String() }

// Sentence is String with the commands as values.
func (c Concern) Sentence() remedy.Remedy {
	if c.Next == "" {
		return remedy.Remedy{Text: c.Subject}
	}
	return remedy.Stepf("%s%s%v", c.Subject, nextSeparator, c.Plan())
}

// Equal reports whether two concerns say the same.
func (c Concern) Equal(other Concern) bool { return reflect.DeepEqual(c, other) }

// NeedsPerson reports whether the concern is more than a note.
func (c Concern) NeedsPerson() bool { return c.Severity != Note }

// IsCritical reports whether the concern needs a person now.
func (c Concern) IsCritical() bool { return c.Severity == Critical }

// Sort puts the most severe concerns first, and keeps the order of the others.
func Sort(all []Concern) {
	order := []Severity{Critical, Warning, Note}
	slices.SortStableFunc(all, func(a, b Concern) int {
		return cmp.Compare(slices.Index(order, a.Severity), slices.Index(order, b.Severity))
	})
}
