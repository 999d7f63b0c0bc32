// Package jobs knows holdfast.toml: its named jobs, the order of a job's steps, when a job is due, and
// whether its last run failed or was missed. It does not know how to back up, delete or send a message:
// a job is a value, whose keys the caller reads. It depends on the shell, for hooks, and on files in this machine's home folder.
package jobs
