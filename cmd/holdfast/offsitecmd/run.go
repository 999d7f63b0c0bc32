package offsitecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/unattended"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/gateway"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/destination"
)

// running is one run of offsite run, or the first copy of offsite add.
type running struct {
	*cli.App
	reportOn vaulttext.ReportOn // only for a run that answers a branch

	config          offsite.Config
	asked           bool // for one copy, so its disk is expected
	upload          cli.LineRate
	verify, readAll bool
	background      bool
	maxTime         time.Duration
	free            freeFlags
	branch          branchFlag

	unhealed   error // see noteHealing
	toldOfHalf bool  // see adding
}

func runCommand(a *cli.App, reportOn vaulttext.ReportOn) *cobra.Command {
	r := &running{App: a, reportOn: reportOn}
	c := &cobra.Command{
		Use: "run [ADDRESS|NAME|ID]", Short: "bring the copies up to date, and renew their locks", Args: cli.Between(0, 1),
		Long: "Commands that store data, jobs and gateways do this by themselves. A run first\n" +
			"has this machine's gateway commit, and gives the vault back what it has lost.\n" +
			"It continues where the last one stopped, passes over disks and friends that are\n" +
			"away, and never delays a backup. Once a week it lists each copy, verifies\n" +
			"samples, and replaces what is missing.",
		Example: "  holdfast offsite run\n  holdfast offsite run /media/usb-monday --read-all",
		RunE:    func(c *cobra.Command, args []string) error { return r.all(c.Context(), args) },
	}
	c.Flags().Var(&r.upload, "limit-upload", "upload limit per second for this run, such as 2MB or 10Mbit (default: each copy's own)")
	cli.SpanFlag(c.Flags(), &r.maxTime, "max-time", 0, "give up after this long, such as 10m; the next run continues (default: no limit)")
	c.Flag("max-time").DefValue = "" // or help shows 0s
	c.Flags().BoolVar(&r.verify, "verify", false, "list the copy and verify samples now")
	c.Flags().BoolVar(&r.readAll, "read-all", false, "verify every byte and every lock; a provider may bill the download")
	c.Flags().BoolVar(&r.background, unattended.BackgroundFlag, false, "follow a command that has stored data")
	c.Flag(unattended.BackgroundFlag).Hidden = true
	r.free.add(c)
	r.branch.add(c)
	return c
}

func (r *running) all(ctx context.Context, args []string) (err error) {
	if err := r.branch.check(r.free, args); err != nil {
		return err
	}
	if r.config, err = configOf(r.App); err != nil {
		return err
	}
	if r.background {
		r.Automatic = true
		return r.untilStopped(ctx, r.inBackground)
	}
	return r.untilStopped(ctx, func(ctx context.Context) error { return r.inForeground(ctx, args) })
}

func (r *running) inForeground(ctx context.Context, args []string) (err error) {
	defer afterBackground(ctx, r.App, r.config)()
	notAdded := r.addAsked(ctx)
	records, failed := r.config.Book().List()
	if r.asked = len(args) > 0; r.asked {
		if records, err = named(records, args[0]); err != nil {
			return cmp.Or(notAdded, err)
		}
		r.asked = len(records) == 1
	} else {
		failed = cmp.Or(failed, notAdded)
		r.Stored.Followed(r.config.Profile.Vault)
	}
	if r.branch != "" {
		return r.answerBranch(ctx, records)
	}
	if r.free.now {
		if err := r.freeNow(ctx, records); err != nil {
			return err
		}
	}
	if len(records) == 0 && failed == nil {
		r.Say("this vault has no off-site copy; to add one: %v", health.HintOffsite())
	}
	if len(records) > 0 {
		r.commitFirst(ctx)
	}
	return r.each(ctx, records, failed)
}

// commitTime is how long a run waits for the gateway's commit.
const commitTime = 45 * time.Second

// commitFirst is left out where holdfast has started the run: a gateway's run follows a commit, and would else cause the next.
//
// SPEC: A run that a person or a script starts first asks this machine's gateway to commit.
func (r *running) commitFirst(ctx context.Context) {
	if r.Automatic {
		return
	}
	limited, cancel := context.WithTimeout(ctx, commitTime)
	defer cancel()
	err := gateway.AskToCommit(limited, gateway.Config{Home: r.config.Home, Name: r.config.Profile.Name, Options: r.config.Options})
	if errors.Is(limited.Err(), context.DeadlineExceeded) && err != nil {
		err = errors.New("it does not answer")
	}
	if err != nil && ctx.Err() == nil {
		r.Warn("the gateway has not committed, so its newest writes are not copied: %v", err)
	}
}

// each goes on after a copy has failed, and returns the first failure. Where time is limited, the copy that has waited
// longest goes first, so a slow one cannot keep the others from their runs.
func (r *running) each(ctx context.Context, records []destination.Record, failed error) error {
	if _, isLimited := ctx.Deadline(); isLimited {
		slices.SortStableFunc(records, func(a, b destination.Record) int { return a.Attempt.Compare(b.Attempt) })
	}
	for _, record := range records {
		err := r.one(ctx, record)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && failed != nil {
			r.Warn("%v", err)
		}
		failed = cmp.Or(failed, err)
	}
	return cmp.Or(failed, r.unhealed)
}

// noteHealing keeps what the last copy has left unhealed: an earlier one may lack what that one has.
func (r *running) noteHealing(result offsite.Result) {
	h := result.Healing
	had, has := "the vault had lost", "the vault has lost"
	if !h.ProvesLoss() {
		had, has = "the undo had not brought back", "the undo has not brought back"
	}
	if result.Healed > 0 {
		r.Warn("%s %s; put back from %s", had, r.lostText(int(result.Healed)), result.Place())
	}
	r.unhealed = nil
	if h.Blocked == 0 {
		return
	}
	left := fmt.Errorf("%s %s, which cannot be put back from %s: %s", has, r.lostText(h.Blocked), result.Place(), h.Obstacle)
	if r.Automatic { // the copy itself is up to date
		r.Warn("%v", left)
		return
	}
	r.unhealed = exit.WithRemedy(left, exit.Attention,
		remedy.Stepf("fix that, and run the command again; meanwhile, restore with: %v", remedy.Command{"recover", "--phrase-file", "KIT", "--offsite", result.Address.String()}))
}

func (r *running) lostText(segments int) string {
	return r.Terms(prose.Plural(segments, "segment"), "some data")
}

func (r *running) one(ctx context.Context, record destination.Record) error {
	result, err := r.withProgress(ctx, record)
	if result.Healing.At.After(record.Healing.At) || err == nil {
		r.noteHealing(result)
	}
	switch at := record.Address; {
	case errors.Is(err, destination.ErrBusy) && r.depth() == offsite.Weekly: // the other run need not verify
		r.Say("%s: another holdfast is updating this copy, and will include what is new", record.Place())
		return nil
	case offsite.IsAway(err) && !at.IsBucket() && !r.asked:
		r.tell(result, "away")
		return nil
	case errors.Is(err, offsite.ErrWiped):
		return exit.WithRemedy(ofCopy(record, err), exit.Failed, health.HintCopyAnew(record))
	case offsite.IsFull(err) && at.IsFriend():
		return exit.WithRemedy(ofCopy(record, err), exit.Full, health.NextForFullFriend(result.Record)...)
	case err != nil:
		return explain(ofCopy(record, err), at)
	}
	r.tell(result, "complete")
	r.warnOfSpace(record, result.Record)
	if result.Unserved > 0 {
		r.Warn("no %s has the proof of %s, so the copy keeps their data", r.Terms("member", "disk"), prose.Plural(int(result.Unserved), "deletion"))
	}
	if result.Fork.IsOpen() {
		return r.errFork(result.Record)
	}
	isNews := result.Harm != record.Harm || result.Verified != record.Verified
	if result.Harm == (destination.Harm{}) || !isNews {
		return nil
	}
	found := fmt.Errorf("%s was found with %s, and is whole again", result.Place(), health.HarmText(result.Harm))
	if result.Harm.Damaged > result.Traced && result.OnlySampled {
		found = fmt.Errorf("%s was found with %s; what this run has found is repaired, but only samples were read", result.Place(), health.HarmText(result.Harm))
	}
	if r.depth() == offsite.Weekly {
		r.Warn("%v", found)
		return nil
	}
	if result.Harm.Damaged > 0 {
		return exit.WithRemedy(found, exit.Attention, health.NextForHarm(result.Record)...)
	}
	return exit.WithRemedy(found, exit.Attention, remedy.Stepf("find the cause; then end the alarm with: %v", remedy.Command{"offsite", "run", "--verify"}))
}

func (r *running) depth() offsite.Depth { return depthOf(r.verify, r.readAll) }

func depthOf(samples, all bool) offsite.Depth {
	switch {
	case all:
		return offsite.Wholly
	case samples:
		return offsite.Samples
	}
	return offsite.Weekly
}

// withProgress shows a bar only once there are segments to copy: most runs have none.
func (r *running) withProgress(ctx context.Context, record destination.Record) (offsite.Result, error) {
	p, end := &offsite.Progress{FallsShort: r.warnOfShortfall()}, func() {}
	p.Begins = sync.OnceFunc(func() {
		bar := progress.Start(ctx, r.App, []progress.Stage{{Name: "copy", OfCopy: true, Done: p.Done.Load, Total: p.Total.Load}}, nil)
		undo := collectOften()
		end = func() { bar.Close(); undo() }
	})
	result, err := offsite.Run(progress.WithSteps(ctx, r.App), r.config, record.ID, offsite.RunOptions{Upload: r.uploadLimit(record), Depth: r.depth(), Progress: p, Asked: !r.Automatic})
	end()
	return result, err
}

// collectOften keeps the segments that were sent from piling up in memory. They have no pointers, so that costs little.
func collectOften() (undo func()) {
	const percent = 20
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	before := debug.SetGCPercent(percent)
	return func() { debug.SetGCPercent(before) }
}

// runMessage is printed by offsite run and offsite add for each copy that is up to date, or whose disk or friend is away.
type runMessage struct {
	copyMessage
	Result      string `json:"result"`           // complete or away
	SentObjects int64  `json:"sent_objects"`     // uploaded by this run
	SentBytes   int64  `json:"sent_bytes"`       // their size
	Renewed     int64  `json:"renewed_locks"`    // objects whose locks were extended
	Deleted     int64  `json:"deleted_objects"`  // that the copy no longer needs
	Sampled     int64  `json:"verified_objects"` // whose content was tested
	Healed      int64  `json:"healed_segments"`  // that the vault had lost, and has got back
}

func (runMessage) MessageType() string { return "offsite_run" }

func (r *running) tell(result offsite.Result, outcome string) {
	now := r.Clock()
	switch {
	case r.JSON:
		r.Emit(runMessage{messageOf(result.Record, now), outcome, result.Sent, result.SentBytes, result.Renewed, result.Deleted, result.Sampled, result.Healed})
		if outcome == "away" && !r.Automatic { // a disk that takes turns with another is away on most days
			r.WarnAs(messages.WarnCopyBehind, "%s: %s", result.Record.Place(), awayText(result.Record, now))
		}
	case outcome == "away":
		r.PrintFolded("  ", fmt.Sprintf("%s: %s", heading(r.App, result.Settings), awayText(result.Record, now)))
	default:
		r.PrintFolded("  ", fmt.Sprintf("%s: %s", heading(r.App, result.Settings), stateText(result.Record, now)))
		r.PrintFolded("  ", "  "+workText(result.Tally))
		if result.LacksWrites() {
			r.PrintFolded("  ", "  "+lacksText(result.Record))
		}
	}
}

func workText(t offsite.Tally) string {
	text := "nothing new to send"
	if t.Sent > 0 {
		text = "sent " + prose.FormatSize(t.SentBytes) + " in " + prose.Plural(int(t.Sent), "object")
	}
	for _, part := range []struct {
		verb, noun string
		n          int64
	}{{"renewed", "lock", t.Renewed}, {"deleted", "unneeded object", t.Deleted}, {"verified", "object", t.Sampled}} {
		text += prose.Mark(part.n > 0, ", "+part.verb+" "+prose.Plural(int(part.n), part.noun))
	}
	return text
}
