// Package prose words counts, sizes, durations and lists for people. It writes to no stream.
//
// With Terms, code that does not print offers a sentence in two wordings. One names the parts of a network, and one
// speaks only of disks and data. The command chooses.
package prose
