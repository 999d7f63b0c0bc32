package restoring

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/remedy"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

// This file answers a path that find or history would accept, and restore does not. The restore still fails, since
// a guess must not decide what is replaced or deleted. Its hint gives the command with the path that was found.

// searchLimit is how long an error may wait for its hint.
const searchLimit = 10 * time.Second

// meant is a path that a snapshot has.
type meant struct {
	snap    catalog.Snapshot
	path    string
	several bool // other paths of that snapshot match too
}

// withMeantPath gives a better hint to the error of a restore that has not found its argument.
func (r *Restoring) withMeantPath(ctx context.Context, s *vault.Session, arg string, err error) error {
	isAbsent := errors.Is(err, snapshot.ErrNotFound) || errors.Is(err, catalog.ErrNoSnapshot)
	if !isAbsent || s.Replica.Doubt() != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, searchLimit)
	defer cancel()
	ref, given, filter := readArgument(arg, r.flags.filter)
	m, found := seek(ctx, s, searched(ctx, s, ref, filter), given)
	if !found {
		return err
	}
	hint := remedy.Stepf("snapshot %.8s of host %s, made at %s, has %s", m.snap.ID(), m.snap.Info.Host, typed.FormatTime(m.snap.When()), cli.FileName(m.path))
	if m.several {
		hint = remedy.Stepf("%v, and %v lists the other matches", hint, remedy.Command{"find"})
	}
	better := m.snap.ID()[:8] + ":" + m.path
	if words := withArgument(r.Args, arg, better); words != nil && !r.flags.Options.Delete { // it may be another folder than was meant
		hint = remedy.Stepf("%v; to restore it, run: %s", hint, shell.Words(append([]string{"holdfast"}, words...)...))
	} else {
		hint = remedy.Stepf("%v; if you mean that one, name it as %s", hint, shell.Quote(better))
	}
	return exit.WithRemedy(err, exit.Explain(err).Exit, hint)
}

// readArgument parts SNAP:PATH, and also takes the forms PATH and HOST:PATH of history. The path is empty if there is none.
func readArgument(arg string, f catalog.Filter) (ref, given string, _ catalog.Filter) {
	before, after, hasColon := strings.Cut(arg, ":")
	ref = typed.Ref(before)
	isID := len(ref) >= catalog.MinPrefix && strings.Trim(ref, "0123456789abcdef") == ""
	switch {
	case isID || ref == catalog.Latest:
		return ref, after, f
	case hasColon && !snapshot.IsAbsolute(arg) && snapshot.IsAbsolute(after):
		f.Hosts = []string{before}
		return catalog.Latest, after, f
	}
	return catalog.Latest, arg, f
}

// searched returns the snapshots to look into: the one that an ID names, and then the others from the newest on.
func searched(ctx context.Context, s *vault.Session, ref string, f catalog.Filter) []catalog.Snapshot {
	all, err := s.Catalog.Snapshots(ctx, f)
	if err != nil {
		return nil
	}
	all = slices.DeleteFunc(catalog.InOrder(all), func(snap catalog.Snapshot) bool { return !snap.Open })
	slices.Reverse(all)
	if ref == catalog.Latest { // a restore prefers this device's
		own := slices.DeleteFunc(slices.Clone(all), func(snap catalog.Snapshot) bool { return snap.Maker() != s.Replica.Device() })
		return append(own, slices.DeleteFunc(all, func(snap catalog.Snapshot) bool { return snap.Maker() == s.Replica.Device() })...)
	}
	named, err := catalog.Named(all, ref)
	if err != nil {
		return nil // the error is about the ID, and not about the path
	}
	return append([]catalog.Snapshot{named}, all...)
}

// seek reads a path as history does, then as restore does, and then as a pattern of find.
func seek(ctx context.Context, s *vault.Session, all []catalog.Snapshot, given string) (m meant, found bool) {
	if snaps.PathIn(given) == "/" && given != "." {
		return m, false
	}
	reader := past.Reader{
		Failed: func(catalog.Snapshot, string, error) {}, // the restore has its own error
		Open: func(ctx context.Context, snap catalog.Snapshot) (past.Data, error) {
			return s.Catalog.Read(ctx, snap, nil)
		},
	}
	for _, pattern := range slices.Compact([]string{snaps.PathFromHere(given), snaps.PathIn(given), snapshot.Typed(given)}) {
		names, err := snapshot.NewMatcher([]string{pattern}, nil)
		if err != nil {
			continue
		}
		if m, found = firstMatch(ctx, reader, all, names); found {
			break
		}
	}
	return m, found
}

// firstMatch ends the search with the first snapshot that has a match.
func firstMatch(ctx context.Context, reader past.Reader, all []catalog.Snapshot, names *snapshot.Matcher) (m meant, found bool) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for i := 0; i < len(all) && !found && ctx.Err() == nil; i++ {
		reader.Find(ctx, all[i:i+1], past.Query{Names: names}, func(snap *catalog.Snapshot, match past.Match) {
			switch {
			case !found:
				m, found = meant{snap: *snap, path: match.Path}, true
			case !strings.HasPrefix(match.Path, m.path+"/"):
				m.several = true
				stop()
			}
		})
	}
	return m, found
}

// withArgument returns a command line with another argument, and without --at, which an ID excludes. It returns nil
// if the argument cannot be told from a flag's value.
func withArgument(args []string, old, better string) (words []string) {
	replaced := 0
	for i := 0; i < len(args); i++ {
		isTarget := i > 0 && slices.Contains([]string{"--target", "-t"}, args[i-1])
		switch {
		case args[i] == "--at":
			i++
		case strings.HasPrefix(args[i], "--at="):
		case args[i] == old && !isTarget:
			words, replaced = append(words, better), replaced+1
		default:
			words = append(words, args[i])
		}
	}
	if replaced != 1 {
		return nil
	}
	return words
}
