// Package recovercmd has the command recover.
package recovercmd
