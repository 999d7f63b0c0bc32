// Package backupflags holds the flags that choose the files of a backup, and reads their lists and patterns.
package backupflags
