package main

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"holdfast/internal/atomicfile"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/news"
)

// writeMetrics writes what a backup has done for a textfile collector of Prometheus,
// whole or not at all. It is written only when there is a snapshot: so the time in it
// grows old when backups fail. What is news, and the other
// sources, are left out where they could not be seen (nil).
func writeMetrics(path string, b vault.Backup, r vault.Result, took time.Duration, news []news.News, sources []catalog.Source) error {
	s := r.Snapshot.Stats
	complete, safe := 0, 0
	if r.Complete() {
		complete = 1
	}
	if r.Durability.MinShards >= r.Durability.Safe {
		safe = 1
	}
	var out strings.Builder
	for _, m := range []struct {
		name, help string
		value      any
	}{
		{"last_success_timestamp_seconds", "When the newest snapshot of this source was finished.", r.Snapshot.End.Time().Unix()},
		{"duration_seconds", "Duration of the backup.", took.Seconds()},
		{"files", "Files in the snapshot.", s.Files},
		{"bytes", "Total size of the files in the snapshot.", s.Bytes},
		{"added_bytes", "Bytes that were not stored before.", s.Added},
		{"unread_files", "Sources that could not be read.", s.Unread},
		{"complete", "1 if every segment has all its shards and every member the certificate.", complete},
		{"safe", "1 if the margin is safe, as holdfast status defines it.", safe},
		{"empty_paths", "Paths that held files in the previous snapshot and are now empty.", len(r.Snapshot.Emptied)},
	} {
		name := "holdfast_backup_" + m.name
		fmt.Fprintf(&out, "# HELP %s %s\n# TYPE %s gauge\n%s{source=\"%s\"} %v\n", name, m.help, name, name, sourceLabel(b, r), m.value)
	}
	if news != nil {
		writeNewsMetrics(&out, sourceLabel(b, r), news)
	} else {
		out.WriteString(earlierNewsMetrics(path))
	}
	if sources != nil {
		writeSourceMetrics(&out, sourceLabel(b, r), sources, r.Snapshot.End.Time())
	}
	return atomicfile.WriteFile(path, []byte(out.String()), 0o644)
}

// writeNewsMetrics writes how much has happened in the vault that nobody has acknowledged on
// this machine, by kind, and how much of it can still be stopped or taken back.
func writeNewsMetrics(out *strings.Builder, source string, items []news.News) {
	open, count := 0, map[news.NewsKind]int{}
	for _, n := range items {
		count[n.Kind]++
		if n.Open {
			open++
		}
	}
	const name = "holdfast_vault_news"
	fmt.Fprintf(out, "# HELP %s Events in the vault that are not acknowledged on this machine.\n# TYPE %s gauge\n", name, name)
	for _, kind := range news.NewsKinds() {
		fmt.Fprintf(out, "%s{source=\"%s\",kind=\"%s\"} %d\n", name, source, kind, count[kind])
	}
	fmt.Fprintf(out, "# HELP %s_open Unacknowledged events that can still be vetoed or undone.\n# TYPE %s_open gauge\n%s_open{source=\"%s\"} %d\n", name, name, name, source, open)
}

// sourceLabel names what was backed up, as a label's value: the host, and the paths or
// the stream.
func sourceLabel(b vault.Backup, r vault.Result) string {
	what := strings.Join(b.Paths, " ")
	if b.Stream != nil {
		what = b.Name
	}
	return labelText(r.Snapshot.Host + ":" + what)
}

// maxLabel is the longest text of a label. Thousands of paths, as from a list, would fill the
// collector's memory.
const maxLabel = 4096

// labelText is any text as the value of a label. A longer one is cut, and stays a value of its own.
func labelText(text string) string {
	if len(text) > maxLabel {
		text = fmt.Sprintf("%s... (%x)", text[:maxLabel], sha256.Sum256([]byte(text)))
	}
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)
	return escape.Replace(strings.ToValidUTF8(text, "\uFFFD"))
}
