package datakind

import (
	"slices"
	"strings"
)

// Unhandled is the reason that a kind has in a new Report. An operation that forgets a kind therefore says so.
const Unhandled = "this command does not handle them"

// Coverage is what an operation did with one kind of data.
type Coverage struct {
	Kind    Kind   `json:"kind"`               // snapshots, objects, bucket_objects, locked_versions or ipfs_roots
	Count   *int64 `json:"count,omitempty"`    // items that were handled; absent if the command does not count them
	LeftOut string `json:"left_out,omitempty"` // why some or all were not handled, and what handles them
	Damaged bool   `json:"damaged,omitempty"`  // some cannot be read; for whatif, some would be lost
}

// Report has one Coverage for each kind, in the order of All. Messages give it the JSON name "kinds".
type Report []Coverage

// NewReport returns a Report in which every kind is left out.
func NewReport() Report {
	var r Report
	for _, k := range All() {
		r = append(r, Coverage{Kind: k, LeftOut: Unhandled})
	}
	return r
}

// Of returns the Coverage of a kind, which the caller may change.
func (r Report) Of(k Kind) *Coverage {
	return &r[slices.IndexFunc(r, func(c Coverage) bool { return c.Kind == k })]
}

// Handle notes that the operation has handled n items of a kind. For a kind that the vault lacks, n is 0.
func (r Report) Handle(k Kind, n int64) {
	r.Cover(k)
	r.Of(k).Count = &n
}

// Add is Handle for n more items.
func (r Report) Add(k Kind, n int64) {
	if before := r.Of(k).Count; before != nil {
		n += *before
	}
	r.Handle(k, n)
}

// Cover notes that the operation has handled some kinds without counting their items.
func (r Report) Cover(kinds ...Kind) {
	for _, k := range kinds {
		if c := r.Of(k); c.LeftOut == Unhandled {
			c.LeftOut = ""
		}
	}
}

// Leave notes that the operation has left out some kinds, or the rest of them beside what Handle counts.
// The reason ends with the command that handles them, if there is one.
func (r Report) Leave(why string, kinds ...Kind) {
	for _, k := range kinds {
		r.Of(k).LeftOut = why
	}
}

// Handled names what was handled, such as "2 snapshots, 1 locked version". It is empty if that was nothing.
func (r Report) Handled() string {
	var names []string
	for _, c := range r {
		switch {
		case c.Count != nil && *c.Count > 0:
			names = append(names, c.Kind.Count(*c.Count))
		case c.Count == nil && c.LeftOut == "":
			names = append(names, c.Kind.Plural())
		}
	}
	return strings.Join(names, ", ")
}

// Omissions returns one line for each reason, such as "left out: IPFS roots; this device may not read".
func (r Report) Omissions() (lines []string) {
	var reasons []string
	names := map[string][]string{}
	for _, c := range r {
		if c.LeftOut == "" {
			continue
		}
		name := c.Kind.Plural()
		if c.Count != nil && *c.Count > 0 {
			name = "some " + name
		}
		if names[c.LeftOut] == nil {
			reasons = append(reasons, c.LeftOut)
		}
		names[c.LeftOut] = append(names[c.LeftOut], name)
	}
	for _, why := range reasons {
		lines = append(lines, "left out: "+strings.Join(names[why], ", ")+"; "+why)
	}
	return lines
}
