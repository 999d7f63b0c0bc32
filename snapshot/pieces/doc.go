// Package pieces holds the rules by which the changed chunks of a database are cut into small ones, the pieces: what
// counts as a database, where it is cut, when that pays, and how widely a snapshot may be scattered. It reads and stores
// nothing, and changes no format: a piece is an ordinary chunk. It stands on seal and chunker.
package pieces
