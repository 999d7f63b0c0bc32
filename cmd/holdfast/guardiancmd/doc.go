// Package guardiancmd has the command guardian, and the lines that other commands print about guardians.
package guardiancmd
