package news

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Route is one way in which a watch passes news on, such as a webhook.
type Route struct {
	Name string // tells routes apart across runs
	Pass func(News) error
}

// maxNotes is how often one delivery rewrites a route's file. A liar with the owner's key can make that file
// large, and show thousands of new requests in every look.
const maxNotes = 64

// routeTime is for how long one delivery gives news to a route. The owner's key can make any number of them,
// and the watcher does not look meanwhile.
//
// SPEC: Beyond 64 of a member, or after ten minutes on one route, they wait for the next check.
const routeTime = 10 * time.Minute

// Deliver passes to each route what it has not taken yet. News counts as delivered on a route only
// after Pass succeeded, so a crash or a failure repeats it and never drops it. It returns the
// routes' errors and, apart from them, an error of noting what was delivered, which stops nothing.
func (f SeenFile) Deliver(all []News, routes []Route) (failed, unkept error) {
	_, unkept = f.Unseen(all)
	left := map[string]bool{}
	for _, route := range routes {
		file, noWay := f.way(route.Name)
		list, noList := file.Unseen(all)
		unkept = cmp.Or(unkept, noWay, noList, file.backlog().tell(route, list))
		waiting := len(list)
		list, later := inTurns(list)
		for _, n := range later {
			left[n.ID] = true
		}
		if len(later) > 0 {
			failed = errors.Join(failed, fmt.Errorf("%d events that few operators show wait for the next check", len(later)))
		}
		began, late := time.Now(), 0
		for some := range slices.Chunk(list, len(list)/maxNotes+1) {
			var passed []News
			for _, n := range some {
				if time.Since(began) > routeTime {
					late, left[n.ID] = late+1, true
					continue
				}
				if err := route.Pass(n); err != nil {
					failed, left[n.ID] = errors.Join(failed, err), true
					continue
				}
				passed = append(passed, n)
			}
			if waiting -= len(passed); len(passed) > 0 {
				unkept = cmp.Or(unkept, file.Add(passed))
			}
		}
		unkept = cmp.Or(unkept, file.backlog().note(waiting > 0))
		if late > 0 {
			failed = errors.Join(failed, fmt.Errorf("forwarding is slow: %d events wait for the next check", late))
		}
	}
	// A route that is added later begins with what has taken every route.
	return failed, cmp.Or(unkept, f.Add(slices.DeleteFunc(slices.Clone(all), func(n News) bool { return left[n.ID] })))
}
