package concern

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/notify"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/lockfile"
	"holdfast/internal/typed"
)

const (
	recordLimit  = 4 << 20
	lockPatience = 2 * notify.Limit // after this, a message may go out twice rather than not at all
	longestCheck = 30 * time.Minute // a record that is further ahead is from a clock that was wrong
	lockRetry    = 50 * time.Millisecond
	hangsAfter   = 10 * time.Second // a route that takes so long to fail gets no further notice in that call
)

// Route is a destination of notices. Its name tells it apart across runs, and only its hash is stored.
type Route struct {
	Name string
	Send func(context.Context, Notice) error
}

// Routes sends each notice on the routes of a [notify] table, in the form that wrap gives it.
func Routes(routes []notify.Route, wrap func(Notice) notify.Message) (all []Route) {
	for _, r := range routes {
		all = append(all, Route{r.Name, func(ctx context.Context, n Notice) error { return r.Send(ctx, wrap(n)) }})
	}
	return all
}

// Look is the result of one check.
type Look struct {
	Time     time.Time // when the check began
	Concerns []Concern
	// Judged reports whether a concern of a kind would be in the list if it stood. Only then is its end told:
	// what could not be checked has not recovered. Nil means that every kind was checked.
	Judged func(Kind) bool
}

// Without returns the look as if some kinds had not been checked.
func (l Look) Without(kinds ...Kind) Look {
	rest := slices.DeleteFunc(slices.Clone(l.Concerns), func(c Concern) bool { return slices.Contains(kinds, c.Kind) })
	return Look{l.Time, rest, func(k Kind) bool { return !slices.Contains(kinds, k) && (l.Judged == nil || l.Judged(k)) }}
}

// Teller tells routes of each concern once, again while it lasts, and when it ends. Processes that name the
// same file send each notice once between them. One goroutine may use a Teller at a time.
type Teller struct {
	File string // what each route has been told; without it, standing concerns are told again

	unsaved record // what the file should hold, if it could not be written
}

// record holds the reminders of each route, by the hash of its name.
type record map[string]notify.Reminders

// Tell sends what is due. A notice counts as told only after its route has accepted it, so a failure or a
// crash repeats it and never drops it. Routes fail apart, and a file that cannot be written stops none.
func (t *Teller) Tell(ctx context.Context, routes []Route, look Look) (failed error) {
	if len(routes) == 0 {
		return nil
	}
	defer t.lock(ctx)()
	told, stored := t.load()
	due := told.due(routes, look)
	if stored, failed = t.save(told, stored); failed != nil { // the next process would start every wait again
		look.Concerns = slices.Clone(look.Concerns)
		for i := range look.Concerns {
			look.Concerns[i].Wait = 0
		}
		due = told.due(routes, look)
	}
	for i, r := range routes {
		for _, m := range bundle(due[i], told.of(r), look) {
			began := time.Now()
			if err := r.Send(ctx, m.Notice); err != nil {
				if failed = errors.Join(failed, err); time.Since(began) > hangsAfter {
					break
				}
				continue
			}
			for _, n := range m.covers {
				told.of(r).Sent(n, look.Time)
			}
		}
	}
	if _, err := t.save(told, stored); failed == nil {
		return err
	}
	return failed
}

// HasTold reports whether a route was sent a concern of a kind after some time, and not its end.
func (t *Teller) HasTold(route string, kind Kind, after time.Time) bool {
	told, _ := t.load()
	for key, r := range told.of(Route{Name: route}) {
		if kindOf(key) == kind && !r.Over && r.Since.After(after) {
			return true
		}
	}
	return false
}

// due returns the notices of each route, the most severe first.
func (told record) due(routes []Route, look Look) (due [][]notify.Notice) {
	sorted := slices.Clone(look.Concerns)
	Sort(sorted)
	for _, r := range routes {
		known := told.of(r)
		// A check can take minutes. What a check that began later has told meanwhile is newer than this one's result.
		overtaken := func(key string) bool {
			lead := known.SentAt(key).Sub(look.Time)
			return lead > 0 && lead < longestCheck
		}
		var standing []notify.Condition
		for _, c := range sorted {
			if !overtaken(c.Condition().Key) {
				standing = append(standing, c.Condition())
			}
		}
		judged := func(key string) bool { return !overtaken(key) && (look.Judged == nil || look.Judged(kindOf(key))) }
		due = append(due, known.Due(standing, judged, look.Time))
	}
	return due
}

func (told record) of(r Route) notify.Reminders {
	id := ident.SumRaw([]byte(r.Name)).Hex()
	if told[id] == nil {
		told[id] = notify.Reminders{}
	}
	return told[id]
}

// lock keeps other processes from the file. If that fails, the caller goes on without it.
func (t *Teller) lock(ctx context.Context) (unlock func()) {
	_ = linkguard.MkdirAll(filepath.Dir(t.File), 0o700) // save reports the failure
	ctx, cancel := context.WithTimeout(ctx, lockPatience)
	defer cancel()
	lock := lockfile.New(t.File + ".lock")
	_, _ = lock.TryLockContext(ctx, lockRetry)
	return func() { _ = lock.Close() }
}

// load returns the record, and the bytes of the file. A damaged file counts as an empty one.
func (t *Teller) load() (told record, stored []byte) {
	if t.unsaved != nil {
		return t.unsaved, nil
	}
	stored, err := typed.ReadFile(t.File, recordLimit)
	if err != nil || json.Unmarshal(stored, &told) != nil || told == nil {
		return earlierJobRecord(stored), nil
	}
	return told, stored
}

// save writes the record unless the file holds it already, and returns what the file holds then.
func (t *Teller) save(told record, stored []byte) ([]byte, error) {
	p, err := json.Marshal(told)
	if err == nil && !slices.Equal(p, stored) {
		err = atomicfile.WriteOwned(t.File, p, 0o600)
	}
	if t.unsaved = nil; err != nil {
		t.unsaved = told
		return stored, fmt.Errorf("note which alarms were sent: %w", err)
	}
	return p, nil
}
