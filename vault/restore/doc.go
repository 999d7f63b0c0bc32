// Package restore is the one restore: the command, recovery from the network or from disks, drills and
// the library all run it. It knows the guards around a restorer.Restorer, the order of passes and
// sources, where a report may be written, and what a restore has come to. It prints nothing and knows
// no flags or exit codes: it emits events and returns an Outcome. It stands on catalog and snapshot.
//
// A restore never writes or deletes outside its target. It never deletes what the snapshot's backup
// left out, and it leaves this machine's keys and any stored backups as they are.
package restore
