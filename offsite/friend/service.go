package friend

import (
	"context"
	"errors"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"holdfast/internal/bg"
	"holdfast/internal/concern"
	"holdfast/offsite/friend/keptstore"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
)

const (
	settingsEvery = 500 * time.Millisecond
	listenEvery   = 5 * time.Second
	clockEvery    = 30 * time.Second
	// roundEvery lets a disk go to sleep in between.
	roundEvery = time.Hour
	// checkGCPercent is low because a check holds the whole listing, which is most of the service's memory.
	checkGCPercent = 25
)

// ErrUnused says that no space was ever offered in a home.
var ErrUnused = errors.New("this machine keeps no copy")

// Service answers the owners of a home's spaces, and looks after their copies.
type Service struct {
	Home   Home
	Log    *slog.Logger
	Routes func() []concern.Route // of the friend's alarms; asked anew in each round
}

// Run returns nil when ctx ends, or when the settings tell it to stop. It goes on without spaces, so that an owner learns
// that one was taken back.
func (s Service) Run(ctx context.Context) error {
	first, err := s.Home.Load()
	if err != nil {
		return err
	}
	if first.Offered == 0 {
		return ErrUnused
	}
	release, err := s.Home.becomeService(ctx)
	if err != nil {
		return err
	}
	defer release()
	for settings := first; err == nil && ctx.Err() == nil && settings.Stops == first.Stops; {
		settings, err = s.runWith(ctx, settings)
	}
	return err
}

// run is the service between two changes of where it listens.
type run struct {
	Service
	settings Settings
	began    time.Time // by the system's clock, as files are dated while they are written
	clock    *Clock
	backend  *backend
	server   *friendrpc.Server
	teller   concern.Teller

	mu       sync.Mutex
	reported Report
	written  string
}

// runWith returns the settings that have ended the run.
func (s Service) runWith(ctx context.Context, settings Settings) (next Settings, err error) {
	r := &run{Service: s, settings: settings, began: time.Now(), reported: Report{Starts: settings.Starts}}
	r.teller.File = s.Home.File("alarms.json")
	if r.clock, err = s.Home.NewClock(); err != nil {
		return next, err
	}
	r.backend = newBackend(s.Home, r.clock)
	if r.server, err = friendrpc.NewServer(friendrpc.ServerConfig{Key: settings.key(), Backend: r.backend, Now: r.clock.Now, Log: s.Log, Hear: r.hear}); err != nil {
		return next, err
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	running.Go(func() { r.server.Call(ctx, r.Home.calls) })
	alarms := bg.NewLoop("tell the alarms", roundEvery, r.tell, bg.AtOnce(), bg.Log(s.Log))
	upkeep := func(ctx context.Context) error {
		defer alarms.Trigger()
		return r.upkeep(ctx)
	}
	for _, loop := range []*bg.Loop{
		bg.NewLoop("listen", listenEvery, r.listen, bg.AtOnce(), bg.Log(s.Log)),
		bg.NewLoop("announce the addresses", findEvery(settings.Reach), r.publish, bg.Log(s.Log)),
		bg.NewLoop("watch the clock", clockEvery, r.watchClock, bg.AtOnce(), bg.Log(s.Log)),
		bg.NewLoop("look after the copies", roundEvery, upkeep, bg.AtOnce(), bg.Log(s.Log)),
		alarms,
	} {
		running.Go(func() { _ = loop.Run(ctx) }) // it ends only with ctx
	}
	return r.awaitChange(ctx), nil
}

func (r *run) awaitChange(ctx context.Context) Settings {
	tick := time.NewTicker(settingsEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return r.settings
		case <-tick.C:
		}
		now, _ := r.Home.Load() // requests report the failure
		if changed := now.Starts != r.settings.Starts || now.Stops != r.settings.Stops; changed && now.V != 0 {
			return now
		}
	}
}

func (r *run) listen(ctx context.Context) error {
	l, err := reach.Listen(ctx, r.settings.Reach, r.Log)
	if err != nil {
		r.report(func(told *Report) {
			if told.Failure != err.Error() {
				r.Log.Warn("cannot listen; trying again", "error", err)
			}
			told.Listens, told.Failure = false, err.Error()
		})
		return nil
	}
	r.report(func(told *Report) { told.Listens, told.Failure = true, "" })
	r.Log.Info("keeping copies", "address", l.Addr().String())
	return r.server.Serve(ctx, l)
}

// watchClock records the time only now and then: what is lost with a kill is caught up within a minute.
func (r *run) watchClock(context.Context) error {
	passed, doubt := r.clock.Passed()
	r.report(func(told *Report) {
		if told.ClockJumped = doubt != nil; doubt == nil {
			told.ClockLead = r.clock.Now().Sub(passed).Truncate(time.Hour)
		}
	})
	if passed.Sub(r.clock.recorded()) < 20*time.Minute {
		return nil
	}
	return r.clock.Remember()
}

func (r *run) upkeep(ctx context.Context) error {
	failed := errors.Join(r.publish(ctx), r.Home.endDue(r.clock)) // the alarms that follow need the addresses
	settings, err := r.Home.Load()
	for _, s := range settings.Kept() {
		if err := r.tend(ctx, s); !errors.Is(err, keptstore.ErrAbsent) { // that is an alarm
			failed = errors.Join(failed, err)
		}
	}
	return errors.Join(failed, err)
}

// tend removes what a killed service has left, reads the files whose turn has come, and checks the copy if that is due.
func (r *run) tend(ctx context.Context, s Space) error {
	store := r.backend.folderOf(s).store
	if err := store.RemoveParts(later(r.began, time.Now().Add(-checkEvery)).Add(-time.Second)); err != nil {
		return err
	}
	unread := r.Home.rotate(ctx, s, store)
	if isDue, err := s.Check.isDue(store, r.clock.Now()); err != nil || !isDue {
		return errors.Join(unread, err)
	}
	defer debug.FreeOSMemory()
	defer debug.SetGCPercent(debug.SetGCPercent(checkGCPercent))
	return errors.Join(unread, r.Home.check(ctx, s, store, s.Check.Damaged))
}

func (r *run) tell(ctx context.Context) error {
	survey, err := r.Home.Survey()
	if err != nil {
		return err
	}
	logged := concern.Route{Name: "log", Send: func(_ context.Context, n concern.Notice) error {
		r.Log.Warn(n.Text())
		return nil
	}}
	isBlind := slices.ContainsFunc(survey.Holdings, func(h Holding) bool { return h.Fault != nil })
	look := concern.Look{Time: survey.Time, Concerns: survey.Concerns(), Judged: func(kind concern.Kind) bool {
		isUnknown := isBlind && kind != KindDisk || len(survey.Report.Endpoints) == 0
		return !isUnknown
	}}
	return r.teller.Tell(ctx, append(r.Routes(), logged), look)
}
