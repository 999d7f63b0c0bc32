// Package ignorefile applies files of patterns with the rules of git's .gitignore. It knows their syntax, how nested
// files combine, and the limits for such foreign input. It reads no file, and stands on github.com/git-pkgs/gitignore.
//
// That library differs from git for a few odd patterns: a slash in brackets or after a backslash, a backwards range,
// a lone backslash at the end, spaces after an escaped backslash at the end, and ** right after a name, except after a !.
package ignorefile
