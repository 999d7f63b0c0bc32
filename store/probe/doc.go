// Package probe knows whether a disk takes what is written to it: it tries, and remembers
// what came of it; and it keeps a reserve on the disk, so that there is some room when it is
// full. It does not know what else is on the disk, nor what follows from a fault. It stands
// on diskfault.
package probe
