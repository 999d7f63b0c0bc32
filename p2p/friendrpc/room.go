package friendrpc

// Overhead is what a version counts for beyond its size.
const Overhead = 16 << 10

// IsNearlyFull reports whether both sides are warned of a space that can hold limit bytes.
//
// SPEC: Both sides are warned when over four fifths of the space are used.
func IsNearlyFull(used, limit int64) bool { return limit > 0 && used > limit-limit/5 }
