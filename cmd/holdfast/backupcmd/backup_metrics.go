package backupcmd

import (
	"strings"
	"time"

	"holdfast/cmd/holdfast/textfile"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/news"
)

// metricsFile is where a backup's metrics go.
type metricsFile struct {
	path    string   // empty if none are wanted
	sources []string // as they were written, which is how the label of a series has them
}

// WriteMetrics writes what a backup has done for a textfile collector of Prometheus,
// whole or not at all. It is written only when there is a snapshot: so the time in it
// grows old when backups fail. What is news, and the other
// sources, are left out where they could not be seen (nil).
func WriteMetrics(path string, b backuprun.Backup, r backuprun.Result, took time.Duration, news []news.News, sources []catalog.Source) error {
	f, s, source := textfile.File{}, r.Snapshot.Stats, sourceName(b, r)
	labels := textfile.Label("source", source)
	set := func(name, help string, value float64) { f.Set("holdfast_backup_"+name, help, labels, value) }
	set("last_success_timestamp_seconds", "When the newest snapshot of this source was finished.", float64(r.Snapshot.End.Time().Unix()))
	set("duration_seconds", "Duration of the backup.", took.Seconds())
	set("files", "Files in the snapshot.", float64(s.Files))
	set("bytes", "Total size of the files in the snapshot.", float64(s.Bytes))
	set("added_bytes", "Bytes that were not stored before.", float64(s.Added))
	set("unread_files", "Sources that could not be read.", float64(s.Unread))
	set("complete", "1 if every segment has all its shards and every member the certificate.", textfile.Bool(r.Complete()))
	set("safe", "1 if the margin is safe, as holdfast status defines it.", textfile.Bool(r.Durability.MinShards >= r.Durability.Safe))
	set("empty_paths", "Paths that held files in the previous snapshot and are now empty.", float64(len(r.Snapshot.Emptied)))
	if news != nil {
		f.SetNews(labels, news)
	} else {
		f.KeepNews(path)
	}
	f.SetSources(source, sources, r.Snapshot.End.Time())
	return f.Write(path)
}

// sourceName names what was backed up: the host, and the paths or the stream.
func sourceName(b backuprun.Backup, r backuprun.Result) string {
	what := strings.Join(b.Paths, " ")
	if b.Stream != nil {
		what = b.Name
	}
	return r.Snapshot.Host + ":" + what
}
