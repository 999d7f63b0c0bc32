package backupcmd

import (
	"fmt"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/snapshot"
	"holdfast/vault/backuprun"
)

// printBackup sums up a backup that was acknowledged. Changes is nil if they were not counted.
func printBackup(a *cli.App, b backuprun.Backup, r backuprun.Result, took time.Duration, changes *snapshot.Changes) {
	s, d, m := r.Snapshot.Stats, r.Durability, summaryOf(b, r, took, changes)
	a.Report(m, func() {
		if cli.Terminal(a.Out) {
			a.Printf("snapshot %s  %s  %s  took %s\n", r.ID()[:8], prose.Plural(int(s.Files), "file"), prose.FormatSize(s.Bytes), prose.FormatSpan(took))
			a.Printf("%s read, %s after compression, %s sent with redundancy\n", prose.FormatSize(m.BytesRead), prose.FormatSize(s.Stored), prose.FormatSize(m.BytesPlaced-m.BytesBuilt))
			if m.BytesBuilt > 0 {
				a.Printf("the %s built another %s of redundancy\n", a.Terms("nodes", "store"), prose.FormatSize(m.BytesBuilt))
			}
			a.Printf("%v\n", plainlyDurable(d, a.Diagnosis().UsesStore()))
		} else { // scripts read these lines
			a.Printf("snapshot %s  %s  %s  new %s  stored %s  took %s\n", r.ID()[:8], prose.Plural(int(s.Files), "file"), prose.FormatSize(s.Bytes), prose.FormatSize(s.Added), prose.FormatSize(s.Stored), prose.FormatSpan(took))
			a.Printf("%s; %d of %d members have the certificate\n", durableText(d), r.Final.Acks, r.Final.Members)
		}
	})
}

func summaryOf(b backuprun.Backup, r backuprun.Result, took time.Duration, changes *snapshot.Changes) backupSummaryMessage {
	s := r.Snapshot.Stats
	m := backupSummaryMessage{
		SnapshotID: r.ID(), totals: totalsOf(s, r.Notes, changes), Dirs: s.Dirs,
		FilesChanged: s.Changed, FilesUnmodified: b.Archive.Counters.Skipped.Load(), FilesVanished: s.Vanished, Unread: s.Unread,
		BytesRead: b.Archive.Counters.Bytes.Load(), DataAdded: s.Added, DataAddedPacked: s.Stored, BytesPlaced: b.Count.Placed.Load(), BytesBuilt: b.Count.Built.Load(),
		DataBlobs: b.Count.DataChunks.Load(), TreeBlobs: b.Count.TreeChunks.Load(), Segments: r.Segments,
		Outcome: r.Outcome(), Complete: r.Complete(), Durability: r.Durability, SafeShards: r.Durability.Safe,
		Members: r.Final.Members, MembersAcked: r.Final.Acks, Law: prose.ListOf(r.Law),
	}
	m.Start, m.End, m.Duration = cli.Time(r.Snapshot.Time.Time()), cli.Time(r.Snapshot.End.Time()), took.Seconds()
	m.Emptied, m.EmptiedBase64 = cli.PathsOf(r.Snapshot.Emptied)
	m.Vanished, m.VanishedBase64 = cli.PathsOf(r.Notes.Vanished)
	var torn [][]byte
	for _, db := range r.Notes.FailedDatabases() {
		torn = append(torn, []byte(db.Path))
	}
	m.Torn, m.TornBase64 = cli.PathsOf(torn)
	if changes != nil {
		m.FilesChanged, m.FilesUnmodified = changes.Files.Modified, changes.Files.Unchanged
	}
	return m
}

// plainlyDurable is durableText for a terminal.
func plainlyDurable(d backuprun.Durability, onStore bool) remedy.Remedy {
	if d.MinShards < d.K {
		return remedy.Stepf("not durable: some of its data is out of reach, and cannot be restored now")
	}
	if onStore { // its seats are not independent operators
		return remedy.Stepf("durable: it is stored; to see what it survives: %v", remedy.Command{"status"})
	}
	return remedy.Stepf("durable: it is stored with %s", prose.Plural(d.Operators, "operator"))
}

// durableText says "durable" only if every segment of the snapshot can be rebuilt now.
func durableText(d backuprun.Durability) string {
	if d.MinShards < d.K {
		return fmt.Sprintf("not durable: some of its data has %d of %d shards within reach, and %d are needed", d.MinShards, d.N, d.K)
	}
	return fmt.Sprintf("durable: every segment has at least %d of %d shards on %d operators; any %d rebuild it", d.MinShards, d.N, d.Operators, d.K)
}
