package inspectcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/view/past"
)

// pastFlags choose the snapshots of find, history and stats.
type pastFlags struct {
	filter catalog.Filter
	period past.Period
	refs   []string
}

func (f *pastFlags) add(c *cobra.Command) {
	snaps.FilterFlags(c, &f.filter)
	c.Flags().Var(&periodFlag{first: &f.period.First}, "since", "only snapshots from this time on: 2026-03, 2026-03-14, '2026-03-14 18:00', yesterday, or 30d ago")
	c.Flags().Var(&periodFlag{last: &f.period.Last}, "until", "only snapshots up to the end of this time")
}

// periodFlag sets the start of a period, its end, or both.
type periodFlag struct {
	first, last *time.Time
	text        string // as it was typed
}

// Type is what help calls the value.
func (*periodFlag) Type() string { return "time" }

func (p *periodFlag) String() string { return p.text }

// Set reads what was typed.
func (p *periodFlag) Set(text string) error {
	p.text = text
	parse := typed.ParsePeriod
	if p.first != nil && p.last != nil {
		parse = typed.ParseWhole
	}
	first, last, err := parse(text, time.Now())
	if p.first != nil {
		*p.first = first
	}
	if p.last != nil {
		*p.last = last
	}
	return err
}

func checkPeriod(p past.Period, first, last string) error {
	if !p.Last.IsZero() && p.Last.Before(p.First) {
		return exit.Usagef("%s is later than %s, so nothing could match", first, last)
	}
	return nil
}

// inquiry is a command that reads the trees of several snapshots, and goes on where one fails.
type inquiry struct {
	*cli.App
	session  *vault.Session // nil if found is not
	found    snaps.Found
	standing poll.Standing
	reader   past.Reader
	told     map[string][]string // paths that failed, by snapshot
	failure  error               // the first
}

// inquire opens the vault and runs ask. It fails if anything could not be read.
func inquire(ctx context.Context, a *cli.App, ask func(*inquiry) error) error {
	s, st, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if !s.Replica.Rights().CanRead() {
		return snaps.ErrMayNotRead()
	}
	q := &inquiry{App: a, session: s, standing: st, told: map[string][]string{}}
	q.reader = past.Reader{Failed: q.failed, Open: func(ctx context.Context, snap catalog.Snapshot) (past.Data, error) {
		return s.Catalog.Read(ctx, snap, nil)
	}}
	return q.end(ctx, ask(q))
}

func (q *inquiry) end(ctx context.Context, err error) error {
	return q.Written(cmp.Or(context.Cause(ctx), err, q.incomplete()), remedy.Stepf("free disk space and run the same command again"))
}

func (q *inquiry) failed(s catalog.Snapshot, path string, err error) {
	const most = 10
	q.failure = cmp.Or(q.failure, err)
	told := q.told[s.ID()]
	switch {
	case len(told) > most || slices.Contains(told, path):
		return
	case len(told) == most:
		q.Warn("snapshot %.8s of device %s: more folders cannot be read", s.ID(), s.Device)
	default:
		q.Warn("snapshot %.8s of device %s: cannot read %s: %v", s.ID(), s.Device, path, err)
	}
	q.told[s.ID()] = append(told, path)
}

func (q *inquiry) incomplete() error {
	if q.failure == nil {
		return nil
	}
	err := fmt.Errorf("the result is incomplete: %s could not be read in full: %w", prose.Plural(len(q.told), "snapshot"), q.failure)
	if q.found != nil {
		return err
	}
	return exit.WithRemedy(err, exit.Explain(q.failure).Exit,
		remedy.Stepf("%v looks for the cause", remedy.Command{"check"}),
		remedy.Stepf("%v still restores what can be read", remedy.Command{"restore", "SNAP:PATH", "--target", "DIR"}))
}

func (q *inquiry) examiner() catalog.Examiner {
	if q.found != nil {
		return q.found.Examiner()
	}
	return q.session.Catalog.Examiner()
}

func (q *inquiry) resolve(ctx context.Context, ref string, f catalog.Filter) (catalog.Snapshot, error) {
	if q.found != nil {
		return q.found.Resolve(ctx, ref, f)
	}
	return snaps.ToRead(ctx, q.session, ref, "/", f)
}

// choose returns snapshots, oldest first. Closed ones that may be meant count as failures.
func (q *inquiry) choose(ctx context.Context, f pastFlags) ([]catalog.Snapshot, error) {
	if err := checkPeriod(f.period, "--since", "--until"); err != nil {
		return nil, err
	}
	f.filter.At = f.period.Last
	var all []catalog.Snapshot
	for _, ref := range f.refs {
		s, err := q.resolve(ctx, ref, f.filter)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(all, func(o catalog.Snapshot) bool { return o.Link.CID == s.Link.CID }) {
			all = append(all, s)
		}
	}
	switch {
	case q.found != nil && len(f.refs) == 0:
		all = q.found.Candidates(f.filter)
	case q.found != nil:
	case len(f.refs) == 0:
		var err error
		if all, err = q.session.Catalog.Candidates(ctx, f.filter); err != nil {
			return nil, err
		}
		snaps.TellUnmatchedFilter(ctx, q.session, f.filter, q.Warn)
	default:
		snaps.TellUnmatchedChoices(ctx, q.session, f.filter, q.Warn)
	}
	return slices.DeleteFunc(catalog.InOrder(all), func(s catalog.Snapshot) bool {
		meant := s.When().IsZero() || f.period.Contains(s.When())
		if meant && !s.Open {
			q.failed(s, "/", s.Closed)
		}
		return !meant || !s.Open
	}), nil
}
