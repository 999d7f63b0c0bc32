// Package timer has a command started at set times by systemd, cron, launchd or the Task Scheduler of Windows,
// or keeps one running as a service.
// It knows each scheduler's files and tools, cron expressions, and why an installed unit cannot start.
// It does not know what the command does.
// All files that it writes can be read by their owner alone, since arguments and variables may hold secrets.
package timer
