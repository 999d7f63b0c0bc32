package restoring

import (
	"strings"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/vault/restore"
)

// readFirst compiles --first: each pattern is one early pass.
func (f *Flags) readFirst() error {
	f.passes = nil
	if len(f.First) > 0 && f.Options.Delete {
		return exit.Usagef("--first cannot be used with --delete, which would remove what programs add to the first files' folders")
	}
	for _, p := range f.First {
		if strings.HasPrefix(p, "!") {
			return exit.Usagef("--first %q: a pattern cannot begin with !; name what comes first", p)
		}
		m, err := restore.Patterns([]string{p})
		if err != nil {
			return exit.BadValue("first", err)
		}
		f.passes = append(f.passes, m)
	}
	return nil
}

// printFirst says whether the files of a pattern can be used. A dry run only warns: none of them is there.
func (r *Restoring) printFirst(e restore.Ready) {
	pattern, dry := r.flags.First[e.Index], r.flags.Options.DryRun
	if e.Unmatched && e.Failed == 0 {
		r.Warn("nothing matches --first %q", pattern)
	}
	switch {
	case e.Failed > 0:
		r.Warn("--first %q is incomplete: %s failed, and will be tried again with the rest", pattern, prose.Plural(int(e.Failed), "item"))
	case e.Lacking:
		r.Warn("--first %q may not be ready: a backup lacks files that may match, or sources disagree; see the other warnings", pattern)
	case e.Unmatched:
	case e.Outdated > 0 || e.Mixed:
		r.Warn("--first %q may not be ready: deleted files can lie beside its files; see the warnings above before you use them", pattern)
	case e.Kept > 0:
		r.Warn("--first %q may not be ready: it kept %s with other content than in a snapshot; --overwrite if-changed replaces such files", pattern, prose.Plural(e.Kept, "file"))
	case !dry:
		r.Annotatef("--first %q is ready: %s, %s in %s\n", pattern, prose.Plural(int(e.Files), "file"), prose.FormatSize(e.Bytes), prose.FormatSpan(e.Took))
	}
	if !dry {
		r.Record(firstMessage{Pattern: pattern, Ready: e.Usable(), Files: e.Files, Bytes: e.Bytes, FilesFailed: e.Failed + e.Outdated, SecondsElapsed: e.Took.Seconds()})
	}
}
