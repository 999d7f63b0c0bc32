package volume

import "math"

// inodes returns very large numbers: there is no limit.
func inodes(string) (free, total int64) { return math.MaxInt64, math.MaxInt64 }
