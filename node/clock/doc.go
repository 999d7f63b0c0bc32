// Package clock decides when a node distrusts its own clock: after a jump, when it is behind the
// last recorded time, or when it is far from other nodes' clocks. The caller supplies that offset.
// A node in doubt consents to no deletion and erases nothing.
package clock
