package jobrun

import (
	"context"
	"errors"
	"maps"
	"slices"

	"holdfast/internal/notify"
	"holdfast/vault/jobs"
)

// NewsRoutes are those of the [notify] at the top of a job's file, or else the job's own.
func (r Runner) NewsRoutes(s jobs.Setup) []notify.Route {
	if shared, _ := r.Book.Shared(s.File); shared.Notify.Config().HasRoute() { // a broken file has its own alarm
		return r.routesOf(shared)
	}
	return r.routesOf(s)
}

// forwardNews sends the requests, charter changes and drill alarms of the jobs' vaults. A vault that
// cannot be reached is a warning; the error is that of the routes.
func (r Runner) forwardNews(ctx context.Context, all ...jobs.State) (failed error) {
	routes := r.newsRoutesByVault(all)
	for _, vault := range slices.Sorted(maps.Keys(routes)) {
		if _, isAway := UnmountedBy(r.Store, vault, r.Now()); !isAway {
			_, err := r.forwardNewsOf(ctx, vault, routes[vault])
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// checkVaults is forwardNews for the hourly check, which lets a store sleep.
func (r Runner) checkVaults(ctx context.Context, all []jobs.State) (failed error) {
	routes := r.newsRoutesByVault(all)
	for _, vault := range slices.Sorted(maps.Keys(routes)) {
		check := r.BeginCheck("jobs", vault)
		if check.SparesSleep(ctx) {
			continue
		}
		isSeen, err := r.forwardNewsOf(ctx, vault, routes[vault])
		if isSeen && err == nil {
			check.Done()
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

func (r Runner) newsRoutesByVault(all []jobs.State) map[string][]notify.Route {
	routes := map[string][]notify.Route{}
	for _, s := range all {
		routes[s.Vault] = notify.AddRoutes(routes[s.Vault], r.NewsRoutes(s.Setup))
	}
	return routes
}

func (r Runner) forwardNewsOf(ctx context.Context, vault string, routes []notify.Route) (isSeen bool, _ error) {
	unseen, err := r.ForwardNews(ctx, vault, routes)
	r.warnOf("", unseen)
	return unseen == nil && ctx.Err() == nil, err
}
