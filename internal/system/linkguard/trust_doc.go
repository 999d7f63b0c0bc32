package linkguard

import "errors"

// ErrWritable refuses a file that would let another user run commands as this one.
var ErrWritable = errors.New("it can name commands, and another user can change it")
