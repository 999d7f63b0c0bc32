package retention

import (
	"cmp"
	"fmt"
	"slices"

	"holdfast/internal/typed"
	"holdfast/snapshot"
)

// Grouping says which snapshots of one device are counted together. The zero value groups by source:
// by host and paths.
type Grouping struct {
	AnyHost, AnyPaths bool
	Tags              bool // only those with the same set of tags
}

// ParseGrouping reads a list such as "host,tags". The empty one groups by device alone.
func ParseGrouping(list string) (Grouping, error) {
	by := Grouping{AnyHost: true, AnyPaths: true}
	for _, word := range typed.Names(list) {
		switch word {
		case "host", "hosts":
			by.AnyHost = false
		case "path", "paths":
			by.AnyPaths = false
		case "tag", "tags":
			by.Tags = true
		case "device", "devices":
		default:
			return Grouping{}, fmt.Errorf("%q is none of host, paths and tags", word)
		}
	}
	return by, nil
}

// Group is what a policy is applied to. What another device adds under the same names displaces
// nothing. Where paths count, nor does a list of files displace what was made of their whole folders, or
// of another list.
type Group struct {
	By          Grouping // the fields that it leaves out are empty
	Device      string
	Host        string
	Paths, Tags []string // sorted
	Decisions   []Decision

	origin, list string
}

func (by Grouping) groupOf(s Snapshot) Group {
	g := Group{By: by, Device: s.Device, origin: s.Origin}
	if !by.AnyHost {
		g.Host = s.Host
	}
	if !by.AnyPaths {
		g.Paths, g.list = sorted(s.Paths), s.List
	}
	if by.Tags {
		for _, tag := range s.Tags {
			g.Tags = append(g.Tags, typed.Name(tag))
		}
		g.Tags = slices.Compact(sorted(g.Tags))
	}
	return g
}

func (g Group) key() string {
	return fmt.Sprintf("%q%q%q%q%q%q", g.Device, g.origin, g.Host, g.list, snapshot.FoldPaths(g.Paths), g.Tags)
}

func (by Grouping) split(all []Snapshot) map[string][]Snapshot {
	parts := map[string][]Snapshot{}
	for _, s := range all {
		key := by.groupOf(s).key()
		parts[key] = append(parts[key], s)
	}
	return parts
}

// Groups applies the policy to each group, and returns the groups sorted by host, paths, tags and device.
// What Apply keeps whatever the rules say is kept of each source, under any grouping.
func (p Policy) Groups(all []Snapshot) []Group {
	var always map[string]string
	if p.By != (Grouping{}) {
		always = alwaysKept(all)
	}
	var out []Group
	for _, part := range p.By.split(all) {
		g := p.By.groupOf(part[0])
		g.Decisions = p.Apply(part)
		for i := range g.Decisions {
			if d := &g.Decisions[i]; !d.Stays() && always[d.ID] != "" {
				d.because(always[d.ID])
			}
		}
		out = append(out, g)
	}
	slices.SortFunc(out, func(a, b Group) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), slices.Compare(a.Paths, b.Paths), slices.Compare(a.Tags, b.Tags),
			cmp.Compare(a.Device, b.Device), cmp.Compare(a.origin, b.origin), cmp.Compare(a.list, b.list))
	})
	return out
}

// alwaysKept returns, by ID, the reason for each snapshot that its source keeps without any rule.
func alwaysKept(all []Snapshot) map[string]string {
	why := map[string]string{}
	for _, source := range (Grouping{}).split(all) {
		for _, d := range (Policy{}).Apply(source) {
			switch {
			case slices.Contains(d.Reasons, lastLeft):
				why[d.ID] = "the newest of its source"
			case d.Stays():
				why[d.ID] = d.Reasons[0]
			}
		}
	}
	return why
}

func sorted(texts []string) []string { return slices.Sorted(slices.Values(texts)) }
