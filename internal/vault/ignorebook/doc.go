// Package ignorebook remembers which ignore files this machine's backups have applied, and when those have changed.
// It does not know what their patterns mean, nor who is told. It stands on statefile.
package ignorebook
