// Package unitkind declares each kind of timer and service that holdfast installs: its name, its description, and the
// commands that install and restart it. It installs nothing. It stands on system/timer and remedy.
package unitkind
