package jobrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"holdfast/app/logship"
	"holdfast/gateway/logbucket"
	"holdfast/internal/errkind"
	"holdfast/internal/remedy"
	"holdfast/snapshot/dblog"
	"holdfast/vault/jobs"
)

// This file holds the service that sends a job's log. Package logship does the sending; the service follows the job's
// settings, records the state, and tells the routes.

const (
	// lookEvery is how often the service reads its settings and judges its state.
	lookEvery = 5 * time.Second
	// tellEvery is how often a route that has failed is tried again. A new process has that long to end an old silence.
	tellEvery = time.Minute
	// pingEvery is a little shorter than the minute between two reports, so that each of them counts.
	pingEvery = 45 * time.Second
)

// shipping is all that the sending of a log depends on. It starts again when any of it changes.
type shipping struct {
	keys                jobs.LogKeys
	key                 logbucket.KeyFile
	client, host, vault string
}

// follower is the service of one job. Only the field report is shared with the sender's goroutine.
type follower struct {
	Runner
	file, name string

	job      jobs.Job // as it was last readable
	shipping shipping
	stop     func() // ends the sending; nil while there is none

	mu       sync.Mutex
	report   *dblog.Status // that is not recorded yet
	reported chan struct{}

	following          jobs.Following
	toldAlarm          string
	told, pinged, mark time.Time // mark is the newest at the last ping
}

// Follow sends the log of a job's database until ctx ends, or the log is turned off. It outlasts every failure once the
// log is turned on, and raises the job's alarm for it.
func (r Runner) Follow(ctx context.Context, file, name string) error {
	f := &follower{Runner: r, file: file, name: name, reported: make(chan struct{}, 1), told: r.Now()}
	if err := f.turnOn(); err != nil {
		return err
	}
	end, err := r.Book.BeginFollowing(ctx, name)
	if errors.Is(err, jobs.ErrFollowed) {
		return remedy.Fail(fmt.Errorf("job %s: %w", name, err), errkind.Busy, remedy.Stepf("%v shows its state", remedy.Command{"schedule", "list"}))
	}
	if err != nil {
		return err
	}
	defer end()
	defer f.halt()
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for f.look(ctx) {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		case <-f.reported:
		}
	}
	r.say("the log of job %s is turned off", name)
	return nil
}

// turnOn records a log that was off. That takes a job without a mistake.
func (f *follower) turnOn() error {
	s, _ := f.Book.State(f.name, f.Now())
	if s.Log == nil || !s.IsFrom(f.file) {
		j, next, err := f.load()
		if err != nil {
			return err
		}
		if err := errors.Join(f.Book.SetSetup(f.name, SetupOf(f.Home, j)), f.Book.ExpectLog(f.name, next.key.Database(), f.Now())); err != nil {
			return err
		}
		s, _ = f.Book.State(f.name, f.Now())
	}
	f.following = s.Following
	f.toldAlarm = s.Alarm()
	f.mark = s.LogHeard
	return s.Unread
}

func (f *follower) load() (jobs.Job, shipping, error) {
	all, err := Load(f.file, []string{f.name})
	if err != nil {
		return jobs.Job{}, shipping{}, err
	}
	j := all[0]
	if !j.HasLog() {
		return j, shipping{}, remedy.Fail(fmt.Errorf("job %s has no keys for a database's log", j.Name), errkind.Config, remedy.Command{"setup", "--continuous"}.Step())
	}
	key, badKey := LogKey(j)
	profile, noVault := ProfileOf(f.Home, j)
	host, noHost := os.Hostname()
	if err := cmp.Or(CheckName(f.Book, j), badKey, noVault, noHost); err != nil {
		return j, shipping{}, remedy.Fail(fmt.Errorf("job %s: %w", j.Name, err), errkind.Config, remedy.Stepf("correct that, then run %v", remedy.Command{"config", "check"}))
	}
	return j, shipping{j.Log, key, clientOf(j), cmp.Or(j.Value("host"), host), profile.Vault.String()}, nil
}

// look is one round of the service. It returns false once the log is turned off.
func (f *follower) look(ctx context.Context) (isOn bool) {
	s, _ := f.Book.State(f.name, f.Now())
	if s.Log == nil && s.Unread == nil {
		return false
	}
	// While the file is broken, the last settings stay in force.
	if err := f.followSettings(ctx); err != nil && f.stop == nil {
		f.noteFailure(err)
	}
	f.record()
	s.Following = f.following // a full disk stops no alarm
	s.LogRuns = true
	if s.Alarm() != f.toldAlarm || s.Now.Sub(f.told).Abs() >= tellEvery {
		f.toldAlarm = s.Alarm()
		f.told = s.Now
		f.warnOf("", f.Tell(ctx, withCurrentRoutes(s, f.file)))
	}
	hasNewMark := !s.Log.LastMark.IsZero() && !s.Log.LastMark.Equal(f.mark)
	if hasNewMark && s.Alarm() == "" && s.Now.Sub(f.pinged).Abs() >= pingEvery {
		f.mark = s.Log.LastMark
		f.pinged = s.Now
		f.pingJob(ctx, f.job, "notify.ping-success")
	}
	return true
}

// followSettings starts the sending, or starts it again with changed settings.
func (f *follower) followSettings(ctx context.Context) error {
	j, next, err := f.load()
	if err != nil {
		return err
	}
	f.job = j
	if next == f.shipping {
		return nil
	}
	sink, err := logbucket.NewWriter(next.key)
	if err != nil {
		return err
	}
	f.halt()
	ctx, cancel := context.WithCancel(ctx)
	var sending sync.WaitGroup
	sending.Go(func() {
		defer sink.Close()
		err := logship.Follow(ctx, logship.Config{
			Database: next.key.Database(), Host: next.host, Vault: next.vault,
			Client: next.client, Folder: next.keys.Folder, Every: next.keys.Every,
			Dir: f.Book.LogDir(f.name), Sink: sink, MakeBase: f.makeBase, Report: f.takeReport,
		})
		if err != nil && ctx.Err() == nil {
			f.takeReport(dblog.Status{Database: next.key.Database(), Updated: f.Now(), Error: err.Error(), FailingSince: f.Now()})
		}
	})
	f.shipping = next
	f.stop = func() {
		cancel()
		sending.Wait()
	}
	f.say("sending the log of database %s to %s", next.key.Database(), next.key.Endpoint)
	return nil
}

func (f *follower) halt() {
	if f.stop != nil {
		f.stop()
	}
}

// noteFailure reports why nothing is sent, unless that is known.
func (f *follower) noteFailure(err error) {
	status := *f.following.Log
	if status.Error == jobs.Redact(err.Error()) {
		return
	}
	status.Error = err.Error()
	status.Standby = false
	status.Updated = f.Now()
	status.FailingSince = status.Updated
	f.takeReport(status)
}

// takeReport never waits, so that neither a disk nor a route delays the log.
func (f *follower) takeReport(status dblog.Status) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.report = &status
	select {
	case f.reported <- struct{}{}:
	default:
	}
}

// record stores the newest report, and says what has changed.
func (f *follower) record() {
	f.mu.Lock()
	report := f.report
	f.report = nil
	f.mu.Unlock()
	if report == nil {
		return
	}
	before := *f.following.Log
	f.following = f.following.With(*report)
	f.warnOf("job "+f.name, f.Book.SetFollowing(f.name, f.following))
	switch now := f.following.Log; {
	case now.Error == before.Error:
	case now.Error == "":
		f.say("the log of job %s is sent again", f.name)
	default:
		f.warn("the log of job %s is not sent: %s", f.name, now.Error)
	}
}
