// Package restorecmd has the command restore, and the printing of restores that other commands run.
package restorecmd
