// Package jsonfile loads, locks and updates a small record that is kept as one JSON file. It does not know what a
// record means. It writes through atomicfile, so a crash leaves either the old record or the new one.
package jsonfile
