// Package trust knows whether another user can change a file, which matters for one that names commands
// or secrets. It does not know what is in the file. It stands on file modes and access lists.
package trust

import "errors"

// ErrWritable refuses a file that would let another user run commands as this one.
var ErrWritable = errors.New("it can name commands, and another user can change it")
