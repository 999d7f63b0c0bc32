// Package mapped knows how a bbolt database that may be damaged is opened, how nothing is read from
// one before it is on the disk, and how a large one that was read from one end to the other is kept
// from filling a process's memory. It does not know what is in the database. It stands on bbolt, and
// on the system's advice about mapped memory.
package mapped
