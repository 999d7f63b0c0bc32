// Package filetarget tells whether the target of a restore is a folder, a file that can be replaced, or neither. It
// does not know what is restored, and changes nothing. It stands on the file system alone.
package filetarget
