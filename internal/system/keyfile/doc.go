// Package keyfile knows who can read the file of a key. It does not know what the key is
// for. It stands on the modes of the file system, and knows those that have none.
package keyfile
