// Package backupflags holds the flags that choose the files of a backup, and reads their lists and patterns.
// It refuses early what is too large or is no list, such as a disk image.
package backupflags
