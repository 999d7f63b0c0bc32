// Package outfile writes the one file that a command was told to write, as with dump --target, and loses nothing that
// was there. It knows which files this machine has written that way, and the journals of SQLite. It does not know what
// is written. It stands on internal/system/atomicfile.
package outfile
