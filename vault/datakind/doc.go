// Package datakind lists the kinds of data that a vault holds, and words what an operation on a whole vault did with
// each of them. It does not know how any kind is stored or read, and it depends on no other package.
package datakind
