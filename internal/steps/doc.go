// Package steps lets long work count how far it is, for the command that has started it. It does not know how the
// counts are shown, and stands on the standard library alone.
package steps
