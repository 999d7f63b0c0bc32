package resume

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/prose"
	"holdfast/internal/visible"
	"holdfast/recovery/settings"
)

// The IDs of the items that a machine has once at most.
const (
	Routes  = "routes"
	omitted = "omitted"
)

// Item is one thing that the owner resumes or declines as a whole.
type Item struct {
	ID                string // job:NAME, routes, copy:ADDRESS, key:NAME or omitted
	Title             string // for a sentence; it has no control characters
	settings.Settings        // with that one thing
}

// HasLog reports whether the item is a job that has kept the log of a database.
func (item Item) HasLog() bool { return len(item.Jobs) > 0 && item.Jobs[0].HasLog() }

// CopyID returns the ID of the item for an off-site copy.
func CopyID(address string) string { return "copy:" + address }

// ItemsOf splits settings. The routes come first, so that they are in force when a job runs.
func ItemsOf(s settings.Settings) (all []Item) {
	add := func(id, title string, part settings.Settings) {
		all = append(all, Item{ID: id, Title: visible.Text(prose.Cut(prose.OneLine(title), 120)), Settings: part})
	}
	if len(s.Notify) > 0 {
		add(Routes, "the alarm routes", settings.Settings{Notify: s.Notify})
	}
	for _, j := range s.Jobs {
		add("job:"+j.Name, "job "+j.Name+prose.Mark(j.HasLog(), " with its database's log (for that: holdfast setup --continuous)"), settings.Settings{Jobs: []settings.Job{j}})
	}
	for _, c := range s.Copies {
		add(CopyID(c.Address), "the off-site copy at "+c.Address, settings.Settings{Copies: []settings.Copy{c}})
	}
	for _, k := range s.AccessKeys {
		add("key:"+k.Name, "access key "+k.Name, settings.Settings{AccessKeys: []settings.AccessKey{k}})
	}
	if s.Omitted > 0 {
		add(omitted, fmt.Sprintf("%d more that did not fit into the vault", s.Omitted), settings.Settings{Omitted: s.Omitted})
	}
	return all
}

// Titles names items for a sentence. Of a long list it names the first, and counts the rest.
func Titles(items []Item) string {
	const most = 20
	var titles []string
	for _, item := range items[:min(most, len(items))] {
		titles = append(titles, item.Title)
	}
	if len(items) > most {
		titles = append(titles, fmt.Sprintf("and %d more", len(items)-most))
	}
	return strings.Join(titles, ", ")
}

// Name is what a sentence calls the machine.
func (l Lost) Name() string { return visible.Text(prose.Cut(prose.OneLine(l.Host), 64)) }

// Open returns the items that the owner has not answered, and that a machine with some settings does not do either.
func (l Lost) Open(here settings.Settings) []Item {
	return slices.DeleteFunc(ItemsOf(l.Settings), func(item Item) bool { return slices.Contains(l.Done, item.ID) || item.IsDoneBy(here) })
}

// Pending is what is still open of one machine.
type Pending struct {
	Machine string
	Items   []Item
}

// Pending lists the machines with open items.
func (b Book) Pending() (all []Pending, err error) {
	r, err := b.Load()
	if len(r.Machines) == 0 {
		return nil, err
	}
	here, _ := settings.Collect(b.Home, b.Vault) // what cannot be read resumes nothing
	for _, l := range r.Machines {
		if open := l.Open(here); len(open) > 0 {
			all = append(all, Pending{l.Name(), open})
		}
	}
	return all, nil
}

// IsDoneBy reports whether a machine with some settings does all that the item did, apart from some keys of a job.
func (item Item) IsDoneBy(here settings.Settings, ignored ...string) bool {
	switch {
	case item.HasLog():
		return slices.ContainsFunc(here.Jobs, func(j settings.Job) bool { return j.HasLog() && j.Stream() == item.Jobs[0].Stream() })
	case len(item.Jobs) > 0:
		return slices.ContainsFunc(here.Jobs, func(j settings.Job) bool { return covers(j.Keys, item.Jobs[0].Keys.Without(ignored...)) })
	case len(item.Copies) > 0:
		old := item.Copies[0]
		return slices.ContainsFunc(here.Copies, func(c settings.Copy) bool { return c.Address == old.Address || c.ID != "" && c.ID == old.ID })
	case len(item.AccessKeys) > 0:
		return slices.ContainsFunc(here.AccessKeys, func(k settings.AccessKey) bool { return k.Name == item.AccessKeys[0].Name })
	}
	return item.Omitted == 0 && !slices.ContainsFunc([]string{"notify.exec", "notify.webhook", "notify.mail"}, func(route string) bool {
		_, had := item.Notify.Find(route)
		_, has := here.Notify.Find(route)
		return had && !has
	})
}

// covers reports whether a job has all the keys of an old one. Commands and URLs cannot be compared, so any value counts.
func covers(now, old settings.Keys) bool {
	return !slices.ContainsFunc(old, func(k settings.Key) bool {
		own, has := now.Find(k.Name)
		switch {
		case k.Name == settings.OptIn:
			return false
		case !has || k.Withheld || own.Withheld || k.Name == "command":
			return !has
		case slices.Contains([]string{"paths", "exclude", "iexclude"}, k.Name):
			return len(Union(own.Values, k.Values)) > len(own.Values)
		}
		return !slices.Equal(own.Values, k.Values)
	})
}
