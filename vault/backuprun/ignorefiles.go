package backuprun

import (
	"strings"

	"holdfast/snapshot"
	"holdfast/vault/news"
)

// noteIgnoreFiles makes news of ignore files that have changed. It comes before the snapshot is stored, so no crash
// can leave a snapshot that lacks files without them. A job is compared with its last run, whatever its paths were.
func (c *commit) noteIgnoreFiles(snap snapshot.Snapshot) {
	if c.subject.job.Archive.IgnoreFile == "" || snap.Omitted == nil {
		return
	}
	s, source := c.session, c.subject.source()
	b := news.IgnoreBackup{
		Key: string(source[:]), Job: strings.TrimPrefix(jobName(c.subject.common.Tags), "job:"),
		Time: s.now(), Record: snap.Omitted, Ignored: c.reader.archiver.Notes().Ignored,
	}
	if b.Job != "" {
		b.Key = b.Job
	}
	if err := news.IgnoreBookIn(s.Replica.Home.VaultDir(s.Replica.Profile.Name)).Note(b); err != nil {
		s.Warn("the ignore files have changed, and that cannot be saved as news: %v", err)
	}
}
