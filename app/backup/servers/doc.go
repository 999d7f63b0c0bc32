// Package servers knows the database servers of this machine: which ones run in a backup's folders, the command that
// dumps each, and whether a job does so. It reads no data of theirs, and writes no job. It stands on the system's table
// of processes and on vault/jobs.
package servers
