// Package filetarget tells whether the target of a restore is a folder, a file's path, or neither. It reads no
// snapshot, and changes nothing. It stands on the file system alone.
package filetarget
