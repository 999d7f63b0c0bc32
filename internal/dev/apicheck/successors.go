package main

import (
	"go/types"
	"slices"
	"strings"
)

// successors maps each internal type that a release's API shows to the type that today's API shows in its
// place. A program cannot name such a type, so it may move or be renamed, but its fields and methods must stay.
type successors struct {
	module string
	of     map[*types.TypeName]*types.TypeName
	seen   map[*types.TypeName]bool
}

func findSuccessors(old, today *tree) map[*types.TypeName]*types.TypeName {
	s := successors{old.module, map[*types.TypeName]*types.TypeName{}, map[*types.TypeName]bool{}}
	for _, p := range old.public {
		was, is := old.packages[p].Scope(), today.packages[p]
		for _, name := range was.Names() {
			if is != nil {
				s.pairObjects(was.Lookup(name), is.Scope().Lookup(name))
			}
		}
	}
	return s.of
}

func (s successors) pairObjects(before, after types.Object) {
	if before.Exported() && after != nil {
		s.pair(before.Type(), after.Type())
	}
}

// pair follows both types as far as they have the same form. The first pairing counts, so a type that has
// been split in two is reported where the second one stands.
func (s successors) pair(before, after types.Type) {
	was, wasNamed := types.Unalias(before).(*types.Named)
	is, isNamed := types.Unalias(after).(*types.Named)
	if wasParts, isParts := parts(before), parts(after); len(wasParts) == len(isParts) {
		for i := range wasParts {
			s.pair(wasParts[i], isParts[i])
		}
	}
	if wasNamed != isNamed || wasNamed && !s.enter(was.Obj(), is.Obj()) {
		return
	}
	if wasNamed {
		before, after = was.Origin(), is.Origin()
		s.pair(before.Underlying(), after.Underlying())
	}
	for _, member := range members(before) {
		successor, _, _ := types.LookupFieldOrMethod(after, true, nil, member.Name())
		s.pairObjects(member, successor)
	}
}

// enter records a pair, and reports whether the old type is of this module and met for the first time.
func (s successors) enter(before, after *types.TypeName) bool {
	if before.Pkg() == nil || after.Pkg() == nil || s.seen[before] {
		return false
	}
	below, own := strings.CutPrefix(before.Pkg().Path()+"/", s.module+"/")
	if s.seen[before] = true; own && slices.Contains(strings.Split(below, "/"), "internal") {
		s.of[before] = after
	}
	return own
}

// parts returns the types that a type is written with, except those of its fields and methods.
func parts(t types.Type) (all []types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		return slices.Collect(t.TypeArgs().Types())
	case *types.Map:
		return []types.Type{t.Key(), t.Elem()}
	case interface{ Elem() types.Type }:
		return []types.Type{t.Elem()}
	case *types.Signature:
		return []types.Type{t.Params(), t.Results()}
	case *types.Tuple:
		for v := range t.Variables() {
			all = append(all, v.Type())
		}
	}
	return all
}

// members returns a type's own fields, and all of its methods.
func members(t types.Type) (all []types.Object) {
	if fields, ok := t.Underlying().(*types.Struct); ok {
		for f := range fields.Fields() {
			all = append(all, f)
		}
	}
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for m := range types.NewMethodSet(t).Methods() {
		all = append(all, m.Obj())
	}
	return all
}
