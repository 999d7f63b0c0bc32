// Package timeralarm finds the timers and services of a home folder that cannot run, and words each cause with
// the command that mends it. It knows the names that holdfast gives them, and changes nothing.
// It stands on internal/system/timer, which knows the schedulers, and on the records of vault/jobs.
package timeralarm
