// Package resumetest tests how setup treats a lost machine's settings, which a thief has forged. It has no code that the
// program links. It stands on the whole command line, and on a network in this process.
package resumetest
