package main

import (
	"go/token"
	"go/types"
	"path"
	"regexp"
	"strings"

	"golang.org/x/exp/apidiff"
)

// change is an incompatible change. Its name is as a program writes it: package.Name or package.Type.Member.
type change struct{ name, what string }

// comparison is of a release with today's code.
type comparison struct {
	old, today *tree
	successors map[*types.TypeName]*types.TypeName
}

// compare returns the incompatible changes that apidiff finds.
//
// apidiff looks at one package at a time, so it takes a type that has moved for a different type. Here a type
// is the same if it has left an alias or is internal, and its fields and methods are compared at the new place.
func compare(old, today *tree) (all []change) {
	t := comparison{old, today, findSuccessors(old, today)}
	for _, p := range old.public {
		was, is := old.packages[p], today.packages[p]
		if is == nil {
			all = append(all, change{path.Base(p), "package " + p + " removed"})
			continue
		}
		all = append(all, t.changes(was, is)...)
		for _, name := range was.Scope().Names() {
			before, after := old.named(p, name), today.named(p, name)
			if token.IsExported(name) && before != nil && after != nil && before.Pkg() == was && after.Pkg() != is {
				all = append(all, t.changesOfMoved(before, after)...)
			}
		}
	}
	for before, after := range t.successors {
		all = append(all, t.changesOfMoved(before, after)...)
	}
	return all
}

// changesOfMoved compares a type with its successor in another package.
func (t comparison) changesOfMoved(before, after *types.TypeName) (all []change) {
	defer lendName(before.Name(), after)()
	own := before.Pkg().Name() + "." + before.Name()
	for _, c := range t.changes(before.Pkg(), after.Pkg()) {
		if c.name == own || strings.HasPrefix(c.name, own+".") {
			all = append(all, c)
		}
	}
	return all
}

// lendName makes a name mean a type in that type's package, until undo is called. apidiff pairs types by name
// and knows a package by its address. A scope cannot forget a name, so the package gets a new one in place.
func lendName(name string, to *types.TypeName) (undo func()) {
	p := to.Pkg()
	saved := *p
	*p = *types.NewPackage(saved.Path(), saved.Name())
	alias := types.NewTypeName(token.NoPos, p, name, nil)
	types.NewAlias(alias, to.Type())
	p.Scope().Insert(alias)
	for _, other := range saved.Scope().Names() {
		p.Scope().Insert(saved.Scope().Lookup(other)) // it leaves the lent name alone
	}
	return func() { *p = saved }
}

// changes leaves out the changes of type in which both sides name the same types of today.
func (t comparison) changes(was, is *types.Package) (all []change) {
	for _, c := range apidiff.Changes(was, is).Changes {
		subject, what, _ := strings.Cut(c.Message, ": ")
		from, to, ok := strings.Cut(strings.TrimPrefix(what, "changed from "), " to ")
		if !c.Compatible && !(ok && resolve(was, from, t.successor) == resolve(is, to, t.today.named)) {
			all = append(all, change{was.Name() + "." + nameOf(subject), what})
		}
	}
	return all
}

// successor returns what has become of a type of the release; nil if the name is of no defined type.
func (t comparison) successor(path, name string) *types.TypeName {
	if after := t.successors[t.old.named(path, name)]; after != nil {
		return after
	}
	return t.today.named(path, name)
}

var (
	typeName      = regexp.MustCompile(`(?:(\w[\w./-]*)\.)?(\w+)`)
	parameterName = regexp.MustCompile(`([(,] ?)\w+ `)
	promoted      = regexp.MustCompile(`^.*\.(\w+), method set of \*?(\w+).*$`)
	punctuation   = regexp.MustCompile(`[(*)]|\[.*\]`)
)

// resolve gives each type in a type's text, as written in package p, the full name of what find returns for it.
func resolve(p *types.Package, text string, find func(path, name string) *types.TypeName) string {
	text = strings.NewReplacer("chan ", "chan·", "chan<- ", "chan<-·").Replace(text)
	return typeName.ReplaceAllStringFunc(parameterName.ReplaceAllString(text, "$1"), func(name string) string {
		parts := typeName.FindStringSubmatch(name)
		if parts[1] == "" && p.Scope().Lookup(name) != nil {
			parts[1] = p.Path()
		}
		if obj := find(parts[1], parts[2]); obj != nil {
			return obj.Pkg().Path() + "." + obj.Name()
		}
		return parts[1] + "." + parts[2]
	})
}

// nameOf turns "(*T).M" and "U.M, method set of *T" into "T.M".
func nameOf(subject string) string {
	return punctuation.ReplaceAllString(promoted.ReplaceAllString(subject, "$2.$1"), "")
}
