// Package ptytest opens pseudo-terminals on Linux, for tests of what the program asks. It knows nothing of
// holdfast, and stands on /dev/ptmx. Only tests and their helpers import it.
package ptytest
