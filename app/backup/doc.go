// Package backup is the one backup: the command, jobs and the library all run it. It knows the rules around
// backuprun.Run that no caller may forget: which keys and folders stay out, how databases are copied and when one
// fails the backup, and which settings travel along. It prints nothing and knows no flags or exit codes: it emits events
// and returns a Result. It stands on vault, keptkit, database and the jobs' file.
package backup
