package inspectcmd

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/snapshot"
	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

type findFlags struct {
	pastFlags
	style               nodeStyle
	query               past.Query
	ignoreCase, reverse bool
	deleted             bool
	target              string
	paths               []string // the patterns that name one path, as snapshots spell it
}

func FindCommand(a *cli.App, remains snaps.Remains) *cobra.Command {
	var f findFlags
	c := &cobra.Command{
		Use: "find [PATTERN...]", Short: "search all snapshots for files, also for deleted ones",
		Long: "Searches the snapshots, newest first, and prints each match as SNAP:PATH, which restore and dump take.\n" +
			"Patterns are those of backup --exclude: a name matches at any depth, a leading slash starts at the\n" +
			"root, ** spans folders, and a folder brings its content. Quote them, or the shell expands them.\n" +
			"A name also matches as it is shown, with its brackets and accents.\n\n" +
			"With --deleted it lists the files that have gone in the last 30 days, or from --since on, with the time of the\n" +
			"first backup that lacks each. PATTERN is then optional. What a backup has only left out does not count.",
		Example: "  holdfast find 'invoice*.pdf' --modified 2026-03 --unique\n  holdfast find '*' --min-size 1GB --snapshot latest --long\n" +
			"  holdfast find --deleted /srv/shop --target /tmp/back\n" +
			"  holdfast find 'invoice*.pdf' --offsite /media/usb-monday --phrase-file kit.txt",
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.read(args); err != nil {
				return err
			}
			return remains.Read(c, func(ctx context.Context, found snaps.Found) error {
				ask := func(q *inquiry) error { return q.find(ctx, f) }
				if f.deleted {
					ask = func(q *inquiry) error { return q.findDeleted(ctx, f) }
				}
				if found != nil {
					return inquireOf(ctx, a, found, ask)
				}
				return inquire(ctx, a, ask)
			})
		},
	}
	f.add(c)
	f.style.add(c)
	remains.AddFlags(c)
	fl, m := c.Flags(), &f.query.Modified
	fl.StringArrayVarP(&f.refs, "snapshot", "s", nil, "search only this snapshot; may be repeated")
	fl.BoolVarP(&f.ignoreCase, "ignore-case", "i", false, "ignore case in patterns")
	fl.BoolVarP(&f.reverse, "reverse", "R", false, "begin with the oldest snapshot")
	fl.BoolVar(&f.deleted, "deleted", false, "list the files that have gone, each in its last snapshot")
	fl.StringVarP(&f.target, "target", "t", "", "with --deleted: write them all into this new `folder`")
	fl.Lookup("target").Value = cli.NotEmpty{Value: fl.Lookup("target").Value}
	fl.BoolVar(&f.query.Unique, "unique", false, "show each version of a path only once")
	fl.VarP(&periodFlag{first: &m.First}, "oldest", "O", "only entries modified from this time on")
	fl.VarP(&periodFlag{last: &m.Last}, "newest", "N", "only entries modified up to the end of this time")
	fl.Var(&periodFlag{first: &m.First, last: &m.Last}, "modified", "only entries modified in this day, month or year, such as 2026-03")
	fl.Func("min-size", "only files of at least this `size`, such as 10MB", setSize(&f.query.MinSize))
	fl.Func("max-size", "only files of at most this `size`", setSize(&f.query.MaxSize))
	fl.Func("type", "only entries of this `type`: file, dir, symlink, fifo, socket, char or block", f.setType)
	return c
}

func setSize(to **int64) func(string) error {
	return func(text string) error {
		n, err := cli.ParseSize(text)
		*to = &n
		return err
	}
}

func (f *findFlags) setType(text string) error {
	for letter, t := range map[string]snapshot.Type{
		"f": snapshot.File, "d": snapshot.Dir, "l": snapshot.Symlink, "p": snapshot.Fifo, "s": snapshot.Socket, "c": snapshot.Char, "b": snapshot.Block,
	} {
		if text == letter || text == string(t) {
			f.query.Type = t
			return nil
		}
	}
	return exit.Usagef("use file, dir, symlink, fifo, socket, char or block")
}

func (f *findFlags) read(patterns []string) (err error) {
	q := &f.query
	if f.target != "" && !f.deleted {
		return exit.WithRemedy(errors.New("--target needs --deleted"), exit.Usage,
			remedy.Stepf("to write another match: %v", remedy.Command{"restore", "SNAP:PATH", "--target", "DIR"}))
	}
	if f.deleted && len(f.refs) > 0 {
		return exit.Usagef("--snapshot cannot be used with --deleted, which compares all snapshots; choose them with --since and --until")
	}
	if err := checkNewFolder(f.target); err != nil {
		return err
	}
	if len(patterns) == 0 && !f.deleted {
		return exit.Usagef("a pattern is needed, such as '*.pdf', or '*' for every name")
	}
	if q.MinSize != nil && q.MaxSize != nil && *q.MinSize > *q.MaxSize {
		return exit.Usagef("--min-size is larger than --max-size, so nothing could match")
	}
	var exact, folded []string
	for _, p := range backupflags.WithHome(patterns) {
		if path, isPath := pathOf(p); isPath && !f.ignoreCase {
			f.paths = append(f.paths, path)
		}
		if f.deleted && isFromHere(p) {
			p = snapshot.PatternOf(cli.Absolute(p))
		}
		if p = snapshot.Typed(p); snapshot.IsAbsolute(p) && p[0] != '/' {
			p = snapshot.PathIn(p) // of Windows, on another system
		}
		exact = append(exact, p)
	}
	if f.ignoreCase {
		exact, folded = nil, exact
	}
	if q.Names, err = snapshot.NewMatcher(exact, folded); err != nil {
		return exit.UsageError(err)
	}
	return checkPeriod(q.Modified, "--oldest", "--newest")
}

func (q *inquiry) find(ctx context.Context, f findFlags) error {
	f.filter.Objects = true
	snaps, err := q.choose(ctx, f.pastFlags)
	if err != nil {
		return err
	}
	q.examiner().Mark(ctx, snaps)
	if !f.reverse {
		slices.Reverse(snaps)
	}
	p := matchPrinter{App: q.App, style: f.style, array: q.IsResticJSON()}
	q.Buffered(func() { q.reader.Find(ctx, snaps, f.query, p.print) })
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case p.array && p.in == nil:
		q.Printf("[]\n")
	case p.array:
		p.endGroup("]\n")
	default:
		q.Record(findSummaryMessage{Hits: p.total, Snapshots: len(snaps), Complete: q.isComplete(), Unmatched: f.query.Names.Unmatched()})
	}
	p.warnOfFlaws(ctx, q.examiner())
	for _, pattern := range f.query.Names.Unmatched() {
		q.Warn("the pattern %s matched nothing", pattern)
	}
	q.Say("%d found in %d of %s", p.total, p.groups, prose.Plural(len(snaps), "snapshot"))
	return nil
}

// matchMessage is printed by find for each match.
type matchMessage struct {
	placedEntry
	Snapshot     string             `json:"snapshot"`               // the ID of the snapshot that has the match
	SnapshotTime cli.Time           `json:"snapshot_time,omitzero"` // the time of that snapshot
	Flaws        []catalog.FlawKind `json:"flaws,omitempty"`        // of the snapshot at this path: loss, missing_disk or torn_database
}

func (matchMessage) MessageType() string { return "match" }

// findSummaryMessage is printed by find at its end.
type findSummaryMessage struct {
	Hits      int      `json:"hits"`                // matches in all snapshots
	Snapshots int      `json:"snapshots_count"`     // that were searched
	Complete  bool     `json:"complete"`            // everything could be read
	Unmatched []string `json:"unmatched,omitempty"` // patterns that matched no name
}

func (findSummaryMessage) MessageType() string { return "summary" }

// matchPrinter prints matches as they come, also in restic's form, which is one array.
type matchPrinter struct {
	*cli.App
	style               nodeStyle
	array               bool
	in                  *catalog.Snapshot
	hits, total, groups int
	flawed              []flawedMatch // the first of each snapshot
}

func (p *matchPrinter) print(s *catalog.Snapshot, m past.Match) {
	switch {
	case !p.array:
	case p.in == nil:
		p.Printf(`[{"matches":[`)
	case p.in != s:
		p.endGroup(`,{"matches":[`)
	default:
		p.Printf(",")
	}
	if p.in != s {
		p.in, p.hits, p.groups = s, 0, p.groups+1
	}
	p.hits, p.total = p.hits+1, p.total+1
	flaws := p.noteFlaws(s, m.Path)
	switch {
	case p.array:
		p.EmitElement(placedEntry{cli.PathOf(m.Path), entryOf(p.App, m.Node)})
	default:
		p.ReportFunc(func() cli.Message {
			return matchMessage{placedEntry{cli.PathOf(m.Path), entryOf(p.App, m.Node)}, s.ID(), cli.Time(s.When()), catalog.KindsOf(flaws)}
		}, func() {
			p.Printf("%s  ", snaps.TimeText(p.App, s.When()))
			printEntry(p.App, s.ID()[:8]+":"+m.Path, m.Node, p.style)
		})
	}
}

func (p *matchPrinter) endGroup(next string) {
	p.Printf(`],"hits":%d,"snapshot":%q}`+next, p.hits, p.in.ID())
}

// flawedMatch is a match in a place that has a flaw.
type flawedMatch struct {
	in   *catalog.Snapshot
	flaw catalog.Flaw
}

func (p *matchPrinter) noteFlaws(s *catalog.Snapshot, path string) []catalog.Flaw {
	flaws := s.Flaws(path, restorer.Options{})
	isNoted := len(p.flawed) > 0 && p.flawed[len(p.flawed)-1].in == s
	if len(flaws) > 0 && !isNoted {
		p.flawed = append(p.flawed, flawedMatch{s, flaws[0]})
	}
	return flaws
}

// warnOfFlaws leaves the lines of the matches as they are, since each ends with a name that scripts read.
func (p *matchPrinter) warnOfFlaws(ctx context.Context, e catalog.Examiner) {
	const most = 5
	for _, m := range p.flawed[:min(len(p.flawed), most)] {
		p.Warn("%s", e.Explain(ctx, *m.in, m.flaw))
	}
	if more := len(p.flawed) - most; more > 0 {
		p.Warn("matches in %s have such flaws too; %v marks them", prose.Plural(more, "more snapshot"), remedy.Command{"snapshots"})
	}
}
