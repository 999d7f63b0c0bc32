// Package straggler holds the one rule of when a client stops waiting for a node that hangs. It does not know
// what was asked, or how many answers a verdict needs: the caller says when they suffice. It stands on ident.
package straggler
