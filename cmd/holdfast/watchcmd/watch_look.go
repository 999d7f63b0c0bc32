package watchcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/announce"
	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/news"
	"holdfast/vault/replica/lookup"
)

// look checks a vault once. The error says that a request or a drill may have been missed; the facts come with it.
type look func(ctx context.Context) (health.Facts, error)

// lookLimit is how long the holders may keep a check from sending the events, and how long a job or a drill looks in all.
const lookLimit = 5 * time.Minute

// lookAsAny looks with the first profile that the members accept: an older one may be revoked.
func (w *watcher) lookAsAny(ctx context.Context, h local.Home, names []string) (f health.Facts, err error) {
	for _, name := range names {
		f, err = w.lookAsDevice(ctx, h, name)
		if refused := cmp.Or(f.Unchecked[health.PartData], err); refused == nil || errors.Is(refused, poll.ErrNetwork) || ctx.Err() != nil {
			break
		}
	}
	return f, err
}

func (w *watcher) lookAsDevice(ctx context.Context, h local.Home, name string) (health.Facts, error) {
	o := w.Options()
	o.Serves, o.Recurs = true, true // leaves the local index to backups
	s, err := vault.Open(ctx, h, name, o)
	if err != nil {
		return w.unreached(ctx, err), err
	}
	defer s.Close()
	w.HintsForDevice(s)
	standing, err := s.Replica.Sync(ctx)
	if err != nil {
		return w.unreached(ctx, err), err
	}
	announce.ForwardDrills(ctx, w.App, s)
	f := health.GatherEvents(ctx, s, standing)
	limited, cancel := context.WithTimeout(ctx, lookLimit)
	defer cancel()
	f.GatherData(limited, s)
	return f, cmp.Or(standing.Enough(), missed(f))
}

func (w *watcher) lookAsVisitor(ctx context.Context, h local.Home, where lookup.Lookup) (health.Facts, error) {
	v, err := access.Open(ctx, where)
	if err != nil {
		return w.unreached(ctx, err), err
	}
	defer v.Close()
	v.UseCache(h)
	f := health.Visit(ctx, h, v, w.now())
	return f, missed(f)
}

func missed(f health.Facts) error {
	return cmp.Or(f.Unchecked[health.PartRequests], f.Unchecked[health.PartDrills])
}

func (w *watcher) unreached(ctx context.Context, why error) health.Facts {
	h, _ := cli.Home() // a watcher has found it before
	return health.Unreached(ctx, h, w.vault, w.now(), why)
}

// lookOn looks as a device, and as a visitor where that fails: a thief may have
// revoked the device to silence its alarms.
func lookOn(a *cli.App, device, visit look) look {
	return func(ctx context.Context) (health.Facts, error) {
		f, refused := device(ctx)
		if refused == nil || ctx.Err() != nil {
			return f, refused
		}
		a.Warn("%v; checking without this device's key instead", refused)
		seen, err := visit(ctx)
		events := news.Merge(seen.Events, f.Events)
		switch {
		case f.Visitor: // the device has seen nothing
			f = seen
			f.Note(health.PartData, refused)
		case err == nil: // the device's drill alarms may rest on old reports
			f.Drills = seen.Drills
			delete(f.Unchecked, health.PartRequests)
			delete(f.Unchecked, health.PartDrills)
		}
		f.Events = events
		return f, err
	}
}

// drillNews has the result of each drill that is no alarm. Only a watch with routes of its own forwards these.
func drillNews(f health.Facts) (all []news.News) {
	for _, e := range f.Drills.Entries {
		if kind := health.DrillResult(e, f.Drills.Now); kind != "" {
			all = append(all, news.News{
				ID: fmt.Sprintf("%s/%s/%d", kind, health.DrillKey(e), e.Time), Kind: news.NewsKind(kind),
				Time: ledger.Time(e.Time), Who: e.Device, Charter: f.Charter, Text: health.DrillText(e, f.Drills.Now),
			})
		}
	}
	return all
}

func endNews(f health.Facts) []news.News { return cli.EndNews(f.Ends, f.Charter, f.Now) }
