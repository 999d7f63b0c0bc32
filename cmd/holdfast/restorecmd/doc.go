// Package restorecmd has the command restore.
package restorecmd
