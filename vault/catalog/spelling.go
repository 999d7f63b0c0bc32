package catalog

import (
	"path"
	"slices"
	"strings"

	"holdfast/snapshot"
)

// spelled returns a typed path as the sources of the snapshots spell it: see snapshot.Snapshot.Spell. This
// device's sources come first, so that no other device attracts a choice by a look-alike.
func (cat *Catalog) spelled(all []Snapshot, typed string) string {
	if typed = path.Clean("/" + typed); typed == "/" {
		return typed
	}
	newest := newestInOrder(all)
	own := slices.DeleteFunc(slices.Clone(newest), func(s Snapshot) bool { return s.Maker() != cat.Device() })
	return spelledBy(newest, spelledBy(own, typed))
}

// SpellBySources returns a typed path with the names that lead to the snapshot's sources as it spells them. It
// needs none of its data.
func (s Snapshot) SpellBySources(typed string) string {
	return spelledBy([]Snapshot{s}, path.Clean("/"+typed))
}

// spelledBy replaces each name of a clean path that no source has by a look-alike of the newest source that has one.
func spelledBy(snaps []Snapshot, typed string) string {
	type source struct {
		info *snapshot.Snapshot
		rest string // below the names that are settled
	}
	var sources []source
	for i := range slices.Backward(snaps) {
		for _, p := range snaps[i].sources() {
			sources = append(sources, source{&snaps[i].Info, p[1:]})
		}
	}
	names := strings.Split(typed[1:], "/")
	for i, text := range names {
		first := func(s source) string { name, _, _ := strings.Cut(s.rest, "/"); return name }
		if !slices.ContainsFunc(sources, func(s source) bool { return first(s) == text }) {
			if k := slices.IndexFunc(sources, func(s source) bool { return s.info.Shows(text, first(s)) }); k >= 0 {
				names[i] = first(sources[k])
			}
		}
		sources = slices.DeleteFunc(sources, func(s source) bool { return first(s) != names[i] })
		for k := range sources {
			_, sources[k].rest, _ = strings.Cut(sources[k].rest, "/")
		}
	}
	return "/" + strings.Join(names, "/")
}

// hasPath reports whether a typed path is one of a snapshot's sources, by its bytes.
func (s Snapshot) hasPath(typed string) bool {
	return slices.ContainsFunc(s.Names(), func(source string) bool { return names(typed, source) })
}

// showsPath reports whether a typed path looks like one of a snapshot's sources: as a path in the
// tree, with or without the host before it, as stats shows it.
func (s Snapshot) showsPath(typed string) bool {
	if typed = strings.TrimPrefix(typed, s.Info.Host+":"); typed == "" || s.hasPath(typed) {
		return typed != ""
	}
	if abs, err := snapshot.AbsolutePaths([]string{typed}); err == nil && !snapshot.IsAbsolute(typed) {
		typed = abs[0]
	}
	texts := strings.Split(snapshot.PathIn(typed), "/")
	return slices.ContainsFunc(s.Names(), func(source string) bool {
		return slices.EqualFunc(texts, strings.Split(snapshot.PathIn(source), "/"), s.Info.Shows)
	})
}

// withoutLookAlikes leaves out the snapshots whose paths only look like those of a filter, if others have them.
func withoutLookAlikes(all []Snapshot) []Snapshot {
	if slices.ContainsFunc(all, func(s Snapshot) bool { return s.Open && !s.lookAlike }) {
		return slices.DeleteFunc(all, func(s Snapshot) bool { return s.lookAlike })
	}
	return all
}
