package carrycmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/gateway/bucketcopy"
	"holdfast/gateway/bucketvault"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/failure"
)

// bucketCopy is one run of copy --buckets.
type bucketCopy struct {
	*cli.App
	copyFlags
	from     *bucketcopy.Source
	contents bucketcopy.Contents
}

func copyBuckets(ctx context.Context, a *cli.App, f copyFlags) error {
	if len(f.Refs) > 0 || f.Filter.Chooses() || f.Filter.Objects || f.join {
		return exit.Usagef("--buckets copies buckets and pins alone; copy snapshots and objects in a run of their own")
	}
	defer cli.CollectSooner()()
	s, st, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	if err != nil {
		return err
	}
	c := bucketCopy{App: a, copyFlags: f}
	if c.from, err = bucketcopy.Open(ctx, s, st, time.Time{}); err != nil {
		return err
	}
	defer c.from.Close()
	if c.contents, err = bucketcopy.Survey(ctx, c.from, bucketcopy.Choice{}); err != nil {
		return err
	}
	r, err := c.run(ctx, s)
	if err != nil {
		return err
	}
	kinds := datakind.NewReport()
	countSnapshots(kinds, all, nil, "a run with --objects in place of --buckets copies them")
	r.Fill(kinds, c.contents)
	c.print(r, kinds)
	return c.end(r, s, st)
}

func (c bucketCopy) run(ctx context.Context, from *vault.Session) (r bucketcopy.Result, err error) {
	c.Vault = c.to
	to, st, err := c.SyncedToRead(ctx)
	if err != nil {
		return r, fmt.Errorf("--to: %w", err)
	}
	if err = c.checkDestination(from, to); err == nil && c.dryRun {
		r, err = c.plan(ctx, to, st)
	}
	if _ = to.Close(); err != nil || c.dryRun { // it has written caches only
		return r, err
	}
	o, err := c.PromptOptions()
	if err != nil {
		return r, err
	}
	config := bucketvault.Config{Home: to.Replica.Home, Name: to.Replica.Name(), Options: o, Program: "holdfast " + cli.Version()}
	defer progress.Fetching(ctx, c.App, from.Received)()
	return bucketcopy.Copy(ctx, c.from, config, bucketcopy.Options{Lost: func(l bucketcopy.Loss) {
		c.Warn("%s %s is not copied: %v", l.Kind().Singular(), l.Name(), l.Err)
	}})
}

func (c bucketCopy) checkDestination(from, to *vault.Session) error {
	if from.Replica.Vault() == to.Replica.Vault() {
		return exit.BadValue("to", carry.ErrSameVault)
	}
	limit := func(s *vault.Session) time.Duration {
		return time.Duration(s.Replica.Charter().StrictHolds) * time.Second
	}
	for _, l := range c.contents.Locks {
		if l.Weakened(c.from.Now, limit(from), limit(to)) {
			c.Warn("compliance mode in bucket %s gets shorter strict holds in vault %s, or none; raise its limit, then repeat the copy: %v",
				l.Bucket, to.Replica.Name(), remedy.Command{"vault", "change", "--strict-holds", "TIME", "--vault", to.Replica.Name(), "--phrase-file", "KIT"})
		}
	}
	return nil
}

func (c bucketCopy) plan(ctx context.Context, to *vault.Session, st poll.Standing) (bucketcopy.Result, error) {
	there, err := bucketcopy.Open(ctx, to, st, time.Time{})
	if err != nil {
		return bucketcopy.Result{}, fmt.Errorf("--to: %w", err)
	}
	defer there.Close()
	return bucketcopy.Plan(ctx, c.from, there, bucketcopy.Choice{})
}

func (c bucketCopy) print(r bucketcopy.Result, kinds datakind.Report) {
	summary := copySummaryMessage{DryRun: c.dryRun, Kinds: kinds}
	for _, b := range r.Buckets {
		summary.BytesRead += b.Bytes
		switch {
		case b.Refused != nil:
			c.Warn("bucket %s is not copied: %v", b.Name, b.Refused)
		default:
			c.Reportf(copyBucketMessage{b.Name, b.Written, b.Removed, b.Lost, b.Bytes},
				"%s  %d new or changed, %d removed, %d lost  %s\n", b.Name, b.Written, b.Removed, b.Lost, prose.FormatSize(b.Bytes))
		}
	}
	c.Record(summary)
	has, read := "has", "read"
	if c.dryRun {
		has, read = "would have", "to read"
	}
	c.Say("the copy %s %s; %s %s", has, cmp.Or(kinds.Handled(), "no bucket objects and no IPFS roots"),
		prose.FormatSize(summary.BytesRead), read)
	tellOmissions(c.App, kinds)
}

func (c bucketCopy) end(r bucketcopy.Result, from *vault.Session, st poll.Standing) error {
	switch n := r.Failures(); {
	case n > 0:
		return exit.WithHint(fmt.Errorf("%s could not be copied", prose.Plural(int(n), "item")), exit.Unread,
			"the warnings say why; the same command tries only these again")
	case c.from.Doubt != nil:
		return exit.AwaitNodes(failure.WorkError{Work: fmt.Sprintf("only the known state of the buckets of vault %s was copied", from.Replica.Name()), Err: c.from.Doubt},
			exit.Network, remedy.Stepf("run the same command when more nodes answer; %v names the silent ones", remedy.Command{"status"}))
	}
	return c.Written(partlyKnown(from, st), remedy.Stepf("free disk space and run the same command again"))
}
