// Package identity creates and reads a node's keys and certificate, including the exchange with an
// operator whose key is offline, and the file of saved keys. It also creates the main volume, because a new
// volume always needs a new vote key. It stands on nodeconfig and knows nothing of a running node.
package identity
