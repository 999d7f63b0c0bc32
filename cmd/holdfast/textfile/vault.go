package textfile

import (
	"strings"
	"time"

	"holdfast/vault/catalog"
	"holdfast/vault/news"
)

const (
	newsByKind = "holdfast_vault_news"
	newsOpen   = "holdfast_vault_news_open"
)

// SetNews counts the events that are not acknowledged on this machine, by kind, and those that can still
// be vetoed or undone. Source names the command's run.
func (f File) SetNews(source Labels, items []news.News) {
	open, count := 0.0, map[news.NewsKind]float64{}
	for _, n := range items {
		count[n.Kind]++
		open += Bool(n.Open)
	}
	for _, kind := range news.NewsKinds() {
		f.Set(newsByKind, "Events in the vault that are not acknowledged on this machine.", source.With("kind", string(kind)), count[kind])
	}
	f.Set(newsOpen, "Unacknowledged events that can still be vetoed or undone.", source, open)
}

// KeepNews takes the news from the file of an earlier run, for a run that could not look for them.
func (f File) KeepNews(path string) {
	old, _ := Read(path) // the collector has no news from a file that cannot be read
	for _, name := range []string{newsByKind, newsOpen} {
		if g, ok := old[name]; ok {
			f[name] = g
		}
	}
}

// UpdateNews replaces the news in the file of the last successful run, if there is one.
func UpdateNews(path string, items []news.News) error {
	return Update(path, func(f File) bool {
		for _, name := range []string{"holdfast_backup_files", newsOpen} { // their only label is the source
			for source := range f[name].series {
				delete(f, newsByKind)
				delete(f, newsOpen)
				f.SetNews(source, items)
				return true
			}
		}
		return false
	})
}

// SetSources says when each source of the vault was last backed up, as one reporter has seen it. In this
// way the other machines notice one that has died. A source without a usual interval, or one that was
// given up, is never due. Lists of files in one folder have the same labels, and the newest one counts.
func (f File) SetSources(reporter string, all []catalog.Source, now time.Time) {
	newest := map[Labels]catalog.Source{}
	for _, src := range all {
		labels := Label("reporter", reporter).With("device", src.Device).With("host", src.Host).With("paths", strings.Join(src.Paths, " "))
		if old, known := newest[labels]; !known || src.Last.After(old.Last) {
			newest[labels] = src
		}
	}
	for labels, src := range newest {
		f.Set("holdfast_source_last_backup_timestamp_seconds", "When the newest snapshot of this source was made.", labels, float64(src.Last.Unix()))
		f.Set("holdfast_source_empty", "1 if the source held files earlier and was empty at its last backup.", labels, Bool(src.Empty))
		if !src.Due.IsZero() && now.Before(src.Ended) {
			f.Set("holdfast_source_due_timestamp_seconds", "When the next backup is overdue, judged by the source's usual interval.", labels, float64(src.Due.Unix()))
		}
	}
}
