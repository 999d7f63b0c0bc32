// Package storecmd is holdfast store: it lists, adds and replaces the disks of this machine's own store, and runs and
// stops its nodes. The rules are in node/ownstore.
package storecmd
