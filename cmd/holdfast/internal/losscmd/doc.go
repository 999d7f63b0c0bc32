// Package losscmd is holdfast loss: it lists sudden losses, and records that a person has intended them.
package losscmd
