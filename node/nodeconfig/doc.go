// Package nodeconfig reads, validates and edits node.toml, and names and locks the node's folder.
// Edits keep the operator's comments and the order of keys. It opens no volume and reads no key.
package nodeconfig
