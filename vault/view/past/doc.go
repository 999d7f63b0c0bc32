// Package past answers questions across snapshots: where a file is, which versions it had, what changed or has gone,
// and what takes space. It fetches tree objects only, never file content, and does not choose snapshots or
// print. It stands on vault/catalog and snapshot, and compares with a folder as snapshot/restorer does.
//
// A tree may come from a stolen device, so depth and work are limited for each snapshot. A snapshot or
// folder that cannot be read is reported to Reader.Failed, and the others are still read.
package past
