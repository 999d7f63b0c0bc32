package diskspace

import "math"

// Inodes returns very large numbers: there is no limit.
func Inodes(string) (free, total int64) { return math.MaxInt64, math.MaxInt64 }
