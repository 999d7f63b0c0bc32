// Package diskfault says what an error of the operating system means for a disk: that it is full, out of inodes,
// read-only or failing. It does not know what follows from that. It stands on diskspace.
package diskfault
