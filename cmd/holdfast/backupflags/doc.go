// Package backupflags holds the settings of a backup, which come from flags or from a job's keys, and reads their lists
// and patterns. It refuses early what is too large or is no list, such as a disk image.
package backupflags
