// Package unattended is what jobs, watches and drills share when a timer starts them: the flags and messages of
// their installation, their alarm routes, and the wait for a late network.
// internal/system/timer knows the schedulers.
package unattended
