// Package news lists the events that a vault's people must hear of, with a last reminder before each
// deadline, and remembers which were seen. It prints and sends nothing.
//
// An IgnoreBook remembers which ignore files this machine's backups have applied, and when those have changed.
package news
