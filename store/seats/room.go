package seats

import "holdfast/internal/system/diskspace"

// LedgersReserve is what shards leave of every file system, so that deletions can still be agreed on and noted.
const LedgersReserve = 64 << 20

// InodesReserve is the same in files.
const InodesReserve = 64

// Headroom returns what backups leave of a file system besides: the room in which buckets are emptied and rewound,
// and data is compacted and repaired.
//
// SPEC: Backups stop a 32nd of the disk earlier, but at most 1 GiB.
func Headroom(d diskspace.Disk) int64 { return min(d.Size/32, 1<<30) }

// RoomForBackups returns what backups can still take of a file system.
func RoomForBackups(d diskspace.Disk) int64 { return max(0, d.Free-LedgersReserve-Headroom(d)) }
