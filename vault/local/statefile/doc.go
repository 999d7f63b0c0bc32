// Package statefile knows the small files that a machine keeps beside a vault's profile: their names, their
// size limits, and what it costs to lose one. It does not know what their bytes mean, nor where profiles
// are. It stands on internal/system/atomicfile.
package statefile
