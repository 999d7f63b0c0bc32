// Package jobcmd has the commands that read holdfast.toml: run, schedule, config and doctor.
package jobcmd
