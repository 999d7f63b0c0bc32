// Package ondemand lets a program start its own nodes at the moment when it first dials their network. It does not
// know how they are started. It stands on a value in the context.
package ondemand
