package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
)

const (
	adviceMixed    = "&& is mixed with ||: name the parts"
	adviceUntested = "this if assigns what it does not test: give the assignment its own line"
)

type finding struct {
	lines
	advice string
}

func check(source []byte) (found []finding, err error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	add := func(from, to token.Pos, advice string) {
		found = append(found, finding{lines{positions.Position(from).Line, positions.Position(to).Line}, advice})
	}
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.BinaryExpr:
			if isMixed(n) {
				add(n.Pos(), n.End(), adviceMixed)
			}
		case *ast.IfStmt:
			if assignsUntested(n) {
				add(n.Pos(), n.Cond.End(), adviceUntested)
			}
		}
	}
	return slices.Compact(found), nil
}

func isMixed(e *ast.BinaryExpr) bool {
	operators := []token.Token{e.Op, operator(e.X), operator(e.Y)}
	return slices.Contains(operators, token.LAND) && slices.Contains(operators, token.LOR)
}

// operator looks through parentheses and negations.
func operator(e ast.Expr) token.Token {
	switch e := ast.Unparen(e).(type) {
	case *ast.BinaryExpr:
		return e.Op
	case *ast.UnaryExpr:
		return operator(e.X)
	}
	return token.ILLEGAL
}

// assignsUntested reports whether the condition names none of the variables that the statement before it assigns.
func assignsUntested(s *ast.IfStmt) bool {
	var assigned []ast.Expr
	switch init := s.Init.(type) {
	case *ast.AssignStmt:
		assigned = init.Lhs
	case *ast.IncDecStmt:
		assigned = []ast.Expr{init.X}
	default:
		return false
	}
	for node := range ast.Preorder(s.Cond) {
		tested, isExpr := node.(ast.Expr)
		if isExpr && slices.ContainsFunc(assigned, func(e ast.Expr) bool { return types.ExprString(e) == types.ExprString(tested) }) {
			return false
		}
	}
	return true
}
