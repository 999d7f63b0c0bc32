package backupcmd

import (
	"context"
	"errors"
	"time"

	"holdfast/app/backup"
	"holdfast/app/messages"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/remedy"
	"holdfast/recovery/resume"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/object"
)

// store makes the snapshot, and tells of it.
func store(ctx context.Context, a *cli.App, req backup.Request, metrics metricsFile, stored func(backup.Result)) error {
	defer cli.CollectForBackup()()
	s, err := a.OpenToAdd(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	start := time.Now()
	st, err := s.Begin(ctx)
	if err != nil {
		return announce.TellNewsDespite(ctx, a, s, metrics.path, err)
	}
	a.WarnStanding(st)

	var heard events
	req.Events = heard.add
	req.Count, req.Archive.Counters = &object.Counters{}, &snapshot.Counters{}
	current := followFiles(a, &req.Backup, false)
	r, err := runWithBars(ctx, a, s, req, current)
	defer a.AskEnds(ctx, s)()
	if err != nil {
		heard.tellWarnings(a)
		heard.tellStalled(a)
		return announce.TellNewsDespite(ctx, a, s, metrics.path, err)
	}

	if stored != nil {
		stored(r)
	}
	took := time.Since(start)
	printBackup(a, req.Backup, r.Result, took, changesSince(ctx, a, s, r.Result, current))
	news := announce.TellNews(ctx, a, s)
	if metrics.path != "" {
		all, _ := snaps.Sources(ctx, a, s.Catalog)
		written := req.Backup
		written.Paths = metrics.sources
		if err := WriteMetrics(metrics.path, written, r.Result, took, news, all); err != nil {
			a.Warn("the metrics could not be written: %v", err)
		}
	}
	a.SayLaw(r.Law)
	heard.tellWarnings(a)
	tellNewKeys(a, r.NewKeys)
	tellFindings(a, r.Findings)
	tellUndumped(a, s.Replica.Home, req.Job, r.Undumped)
	nameSmallChunks(a, s.Replica.Home, r.Result)
	return backupEnd(a, req, r)
}

// runWithBars shows the progress of a backup that has its counters.
func runWithBars(ctx context.Context, a *cli.App, s *vault.Session, req backup.Request, current *currentFiles) (backup.Result, error) {
	count, files := req.Count, req.Archive.Counters
	scanned := req.Selection(s.Replica.Home, s)
	total := startScan(ctx, a, &scanned)
	req.Expects = scanned.Expects
	bars := progress.Start(ctx, a, []progress.Stage{
		{Name: "read", Done: files.Passed, Total: total.bytes},
		{Name: "place", Done: func() int64 {
			return progress.Placing(count.Placed.Load(), s.Replica.Host.Written(), count.Coded.Load())
		}, Total: count.Coded.Load},
	}, func(m messages.Status) cli.Message {
		placed := count.Placed.Load()
		m.BytesPlaced = &placed
		return backupStatusMessage{m, files.Files.Load(), total.files(), files.Failed.Load(), current.list()}
	})
	bars.Over(s)
	kept := WatchCheckpoints(a, &req.Backup, bars)
	r, err := backup.Run(ctx, s, req)
	total.stop()
	bars.Close()
	var small resume.SmallDumpError
	if errors.As(err, &small) {
		err = exit.WithRemedy(small, exit.Failed,
			remedy.Stepf("load the recovered dump into the database, and run this again"),
			remedy.Command{"setup", "--accept-smaller", req.Name}.Step().When("if the smaller dump is right"))
	}
	return r, kept.Explain(err)
}
