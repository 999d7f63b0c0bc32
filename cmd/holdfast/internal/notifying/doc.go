// Package notifying reads a command's alarm routes from flags and from holdfast.toml, and tests them.
package notifying
