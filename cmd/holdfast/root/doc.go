// Package root assembles the commands into the program. It adds what applies to all of them: completion, manual
// pages, and restic's flags.
package root
