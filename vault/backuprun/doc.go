// Package backuprun stores one backup in an open vault, and commits it to the ledger. It reads from top to bottom in
// backup.go. Tag records, decisions about sudden losses and bucket commits are made from the same parts, so they are
// here too. Commands, jobs and the library back up through app/backup, which adds the guards.
//
// The tests here also stop the ledger's protocol halfway, because that needs an entry that is prepared and not offered.
//
// # What a crash during a commit leaves
//
//	a row has reached a node's tmp/   a temporary file, removed at start
//	the row is acknowledged           the shard; index and book are reconciled with the files
//	segments are placed               provisional shards, kept for 9 days; a receipt promises 8
//	the entry is signed               a draft, which the lane's next run offers again if holders have its shards
//	a member has voted                its lock; split votes are resolved at the next attempt
//	one member has the certificate    the next reader or writer spreads it
//	a quorum has it                   a final snapshot; local caches can be rebuilt
//
// A checkpoint is such a commit, which is made while reading continues. Its tree has whole files only, but it
// introduces every segment placed so far, so unfinished files are not sent again. Without a quorum it is retried until
// reading ends. The next run compares files with the checkpoints of up to three interrupted runs, then with the last
// complete snapshot.
package backuprun
