// Package snaps has what commands share to choose snapshots and to describe them.
package snaps
